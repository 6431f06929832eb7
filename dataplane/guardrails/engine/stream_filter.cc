#include "dataplane/guardrails/engine/stream_filter.h"

#include <algorithm>
#include <utility>

namespace aurora::guard {
namespace {

// A stage looks back at a few decoded bytes. The most deeply nested escape ends 20 bytes after its last backslash.
constexpr size_t kLookBackBytes = 32;
constexpr size_t kUnreleasedMax = 64;

}  // namespace

StreamFilter::StreamFilter(const Checks& checks, const Traits& traits) : filter_(checks, traits) {
  for (const std::shared_ptr<const Stage>& stage : checks.stages) {
    if (stage_count_ == kStagesMax) {
      releases_ = false;
    } else if (!stage->Spares(traits)) {
      stages_[stage_count_++] = stage.get();
    }
  }
}

bool StreamFilter::Push(std::string_view part, bool last, std::string& out, Report& report) {
  if (releases_ && !last && ReleaseEarly(part, out)) {
    return true;
  }
  const std::string_view unpushed(buffer_.data() + size_ - unpushed_, unpushed_);
  unreleased_ += part.size();
  if ((!unpushed.empty() && !PushToFilter(unpushed, false, out, report)) || !PushToFilter(part, last, out, report)) {
    return false;
  }
  unpushed_ = 0;
  if (releases_) {
    KeepEnd(part);
  }
  return true;
}

// False: the Filter must decide.
bool StreamFilter::ReleaseEarly(std::string_view part, std::string& out) {
  if (escapes_ || unreleased_ > kUnreleasedMax || part.size() > kBufferBytes - size_) {
    return false;
  }
  size_t size = size_;
  for (const char c : part) {
    if (c == '\\') {
      return false;
    }
    buffer_[size++] = c;
  }
  const size_t from = size_ - unreleased_;
  size_t end = size;
  for (size_t i = 0; i < stage_count_; ++i) {
    end = stages_[i]->Releases({buffer_.data(), end}, from);
    if (end == Stage::kUndecided) {
      return false;
    }
  }
  out.append(buffer_.data() + from, end - from);
  size_ = size;
  unpushed_ += part.size();
  unreleased_ = size - end;
  ahead_ += end - from;
  return true;
}

bool StreamFilter::PushToFilter(std::string_view part, bool last, std::string& out, Report& report) {
  const size_t begin = out.size();
  const bool redacted_before = std::exchange(report.redacted, false);
  const bool passed = filter_.Push(part, last, out, report);
  releases_ = releases_ && !report.redacted;
  report.redacted = report.redacted || redacted_before;
  const size_t repeated = std::min(ahead_, out.size() - begin);
  out.erase(begin, repeated);
  ahead_ -= repeated;
  unreleased_ -= releases_ ? out.size() - begin : 0;
  return passed;
}

// Keeps no more of the text than the next early release may need.
void StreamFilter::KeepEnd(std::string_view part) {
  constexpr size_t kKeptBytes = kLookBackBytes + kUnreleasedMax;
  part.remove_prefix(part.size() - std::min(part.size(), kKeptBytes));
  const size_t older = std::min(size_, kKeptBytes - part.size());
  std::shift_left(buffer_.begin(), buffer_.begin() + size_, static_cast<ptrdiff_t>(size_ - older));
  size_ = older + part.copy(buffer_.data() + older, part.size());
  escapes_ = std::string_view(buffer_.data(), size_).find('\\') != std::string_view::npos;
}

}  // namespace aurora::guard
