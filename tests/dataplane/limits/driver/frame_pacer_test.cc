#include "dataplane/limits/driver/frame_pacer.h"

#include "tests/support/test.h"

namespace aurora::limits {
namespace {

TEST_CASE("a large table leaves in order at the pace, and does not hold up the frames for another node") {
  constexpr size_t kFrameBytes = 100'000;
  FramePacer pacer;
  std::string expected;
  for (char mark = '0'; mark < '0' + 40; ++mark) {
    pacer.Add(1, std::string(kFrameBytes, mark));
    expected += mark;
  }
  pacer.Add(2, "news");
  std::map<quota::NodeId, std::string> sent;
  const auto send = [&sent](quota::NodeId to, const std::string& frame) { sent[to] += frame[0]; };
  const Instant start = Instant::FromMicros(10'000'000);
  pacer.Drain(start, send);
  CHECK(sent[1] == "012");
  CHECK(sent[2] == "n");
  CHECK((pacer.IsBehind(1, start) && !pacer.IsBehind(2, start)));
  Instant now = start;
  while (pacer.NextDeadline() != Instant::Never()) {
    now = pacer.NextDeadline();
    pacer.Drain(now, send);
  }
  CHECK(sent[1] == expected);
  CHECK((now - start).millis() == 925);
  CHECK_FALSE(pacer.IsBehind(1, now + Duration::Seconds(3)));
}

}  // namespace
}  // namespace aurora::limits
