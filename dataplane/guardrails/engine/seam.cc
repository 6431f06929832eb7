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
    return Filter(checks, {.keyword = true}).Push(text, true, out, report);  // so that no judge gets it
  };
  std::string apart;
  std::string together;
  // A piece that is blocked alone is cut in an unlucky place, or is blocked by its own check.
  return !check(before_, apart) || !check(after_, apart) || (check(before_ + after_, together) && together == apart);
}

}  // namespace aurora::guard
