// StreamFilter: a Filter for a text that arrives in many short parts. It releases the bytes in which no stage can find
// anything by itself, and gives them to the Filter later, many parts at once. After the pause between two events, time
// follows the amount of code that runs.
// Thread: one at a time. Bounds: kBufferBytes.
// Always: the Filter sees the whole text and decides about it. No byte is released later than by the Filter alone.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "dataplane/guardrails/engine/plan.h"

namespace aurora::guard {

class StreamFilter {
 public:
  StreamFilter(const Checks& checks, const Traits& traits);
  // As Filter::Push.
  bool Push(std::string_view part, bool last, std::string& out, Report& report);
  // As in Filter. Requires: it has made a replacement, and so releases nothing early.
  size_t held_bytes() const { return filter_.held_bytes(); }

 private:
  static constexpr size_t kBufferBytes = 512;
  static constexpr size_t kStagesMax = 4;

  bool ReleaseEarly(std::string_view part, std::string& out);
  bool PushToFilter(std::string_view part, bool last, std::string& out, Report& report);
  void KeepEnd(std::string_view part);

  std::array<const Stage*, kStagesMax> stages_{};  // those that see the text
  size_t stage_count_ = 0;
  bool releases_ = true;   // false: there are too many stages, or one has changed the text
  bool escapes_ = false;   // the buffer has a backslash, so the stages may read other bytes than these
  size_t size_ = 0;        // of the buffer
  size_t unpushed_ = 0;    // bytes at its end that the Filter has not seen
  size_t unreleased_ = 0;  // bytes at the end of the text that have not gone out
  size_t ahead_ = 0;       // bytes that have gone out, and that the Filter has not let through yet
  std::array<char, kBufferBytes> buffer_{};  // the end of the text
  Filter filter_;
};

}  // namespace aurora::guard
