// FramePosition: where the relayed bytes of a WebSocket client end, because a frame of this node fits only between two
// of theirs. Source: RFC 6455 section 5.2. Thread: pure. Errors: none; the node that serves checks the frames.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace aurora::forward {

class FramePosition {
 public:
  void Advance(std::string_view bytes) {
    while (!bytes.empty()) {
      if (part_ == Part::kRest) {
        const size_t skipped = std::min<uint64_t>(left_, bytes.size());
        bytes.remove_prefix(skipped);
        left_ -= skipped;
        part_ = left_ == 0 ? Part::kOpcode : Part::kRest;
      } else {
        ReadHeaderByte(static_cast<uint8_t>(bytes.front()));
        bytes.remove_prefix(1);
      }
    }
  }
  bool between_frames() const { return part_ == Part::kOpcode; }

 private:
  enum class Part : uint8_t { kOpcode, kLength, kExtendedLength, kRest };
  static constexpr uint64_t kMaskBytes = 4;

  void ReadHeaderByte(uint8_t byte) {
    if (part_ == Part::kOpcode) {
      part_ = Part::kLength;
      return;
    }

    const uint8_t length = byte & 0x7FU;
    if (part_ == Part::kExtendedLength) {
      left_ = left_ << 8U | byte;
      --length_bytes_;
    } else if (length < 126) {
      left_ = length;
    } else {
      length_bytes_ = length == 126 ? 2 : 8;
      part_ = Part::kExtendedLength;
    }

    if (length_bytes_ == 0) {
      left_ += kMaskBytes;
      part_ = Part::kRest;
    }
  }

  uint64_t left_ = 0;         // of the mask and the payload
  uint8_t length_bytes_ = 0;  // of the extended length that are still to come
  Part part_ = Part::kOpcode;
};

}  // namespace aurora::forward
