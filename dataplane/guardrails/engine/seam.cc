#include "dataplane/guardrails/engine/seam.h"

#include <algorithm>

namespace aurora::guard {

void Seam::Cut(std::string_view end) {
  before_ += end.substr(end.size() - std::min(end.size(), kSideBytes));
  before_.erase(0, before_.size() - std::min(before_.size(), kSideBytes));
  after_.clear();
}

bool Seam::Holds(const Checks& checks, std::string_view more) {
  if (!open() || more.empty()) {
    return true;
  }
  after_ += more.substr(0, kSideBytes);
  Report report;
  const auto check = [&](std::string_view text, std::string& out) {
    out.clear();
    return text.empty() || Filter(checks, {.keyword = true}).Push(text, true, out, report);  // so that no judge gets it
  };
  // A side that is blocked alone ends in an unlucky place, or is blocked by its own check. It is shortened, because a
  // match may still span the cut.
  std::string_view after = after_;
  std::string back;
  while (!check(after, back)) {
    after.remove_suffix(1);
  }
  std::string front;
  std::string together;
  const auto passes_behind = [&](std::string_view before) {
    while (!check(before, front)) {
      before.remove_prefix(1);
    }
    return check(std::string(before).append(after), together);
  };
  // Only a block counts for the original, because nearly any word would prolong an address that has been redacted.
  return (original_.empty() || passes_behind(original_)) && passes_behind(before_) && together == front + back;
}

void Beginnings::Add(uint64_t group, std::string_view text) {
  constexpr size_t kOpenMax = 32;
  if (open_.size() == kOpenMax) {
    open_.erase(open_.begin());
  }
  open_.emplace_back(Open{group, {}}).seam.Cut(text);
}

bool Beginnings::Precede(const EventTexts::Part& part) const {
  return std::ranges::any_of(open_, [&part](const Open& one) { return one.Precedes(part); });
}

bool Beginnings::Holds(const Checks& checks, const EventTexts::Part& part, std::string_view text) {
  return std::ranges::all_of(open_, [&](Open& one) { return !one.Precedes(part) || one.seam.Holds(checks, text); });
}

bool EventSeams::Holds(const Checks& checks, Position position, std::string_view text) {
  constexpr int64_t kIndexesMax = 16;
  const uint64_t element = position.path + static_cast<uint64_t>(std::ranges::count(paths_, position.path));
  paths_.push_back(position.path);
  // An index tells alternating texts apart in some protocols, and counts the parts of one text in others.
  const bool in_sequence = HoldsAt(checks, element, text);
  const bool indexed = position.index >= 0 && position.index < kIndexesMax;
  return (!indexed || HoldsAt(checks, PlaceBelow(position.path, std::to_string(position.index)), text)) && in_sequence;
}

bool EventSeams::HoldsAt(const Checks& checks, uint64_t place, std::string_view text) {
  constexpr size_t kSeamsMax = 512;
  if (seams_.size() == kSeamsMax && !seams_.contains(place)) {
    return false;
  }
  Seam& seam = seams_[place];
  const bool holds = seam.Holds(checks, text);
  seam.Cut(text);
  return holds;
}

}  // namespace aurora::guard
