#include "dataplane/proxy/peer_forward/frame_position.h"

#include <string>

#include "tests/support/test.h"

namespace aurora::forward {

TEST_CASE("only the end of a frame is between frames, whatever its length and however it is split") {
  const std::string empty = std::string("\x89\x80") + "mask";
  const std::string small = std::string("\x81\xFD") + "mask" + std::string(125, 'x');
  const std::string medium = std::string("\x81\xFE\x01\x80") + "mask" + std::string(384, 'x');
  const std::string large = std::string("\x81\xFF\0\0\0\0\0\x01\0\0", 10) + "mask" + std::string(65536, 'x');

  FramePosition position;
  for (const std::string& frame : {large, empty, medium, small}) {
    for (size_t i = 0; i < frame.size(); ++i) {
      position.Advance(std::string_view(frame).substr(i, 1));
      REQUIRE(position.between_frames() == (i + 1 == frame.size()));
    }
  }

  position.Advance(small + large + empty + medium);
  CHECK(position.between_frames());
}

}  // namespace aurora::forward
