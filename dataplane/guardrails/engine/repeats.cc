#include "dataplane/guardrails/engine/repeats.h"

#include <algorithm>

namespace aurora::guard {

void Repeats::BeginEvent() {
  last_parts_.clear();
  parts_.clear();
  passed_before_.swap(passed_);
  passed_.clear();
}

void Repeats::Add(std::string_view part, size_t bytes, bool withheld) {
  if (withheld || found_) {
    last_parts_[bytes] = *parts_.emplace(part).first;
  }
}

bool Repeats::Hides(std::string_view text) {
  constexpr size_t kPassedMax = 64;
  const size_t hash = std::hash<std::string_view>()(text);
  const auto last = last_parts_.find(text.size());
  const bool repeats = parts_.contains(text) || (last != last_parts_.end() && text.ends_with(last->second));
  if (repeats && std::ranges::count(passed_before_, hash) == 0) {
    return found_ = true;
  }
  if (passed_.size() < kPassedMax) {
    passed_.push_back(hash);
  }
  return false;
}

}  // namespace aurora::guard
