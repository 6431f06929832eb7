#include "controlplane/admin/handlers/policy/capacity_patterns.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/kinds/field.h"

namespace aurora::admin {

void CapacityPatterns::Apply(const std::string& name, std::optional<std::string_view> value) {
  for (const std::string& pattern : by_name_[name]) {
    entries_.erase({pattern, name});
  }
  by_name_.erase(name);
  if (v1::CapacitySpec spec; value.has_value() && spec.ParseFromString(std::string(*value)) && spec.enabled()) {
    for (const std::string& pattern : spec.models()) {
      by_name_[name].push_back(pattern);
      entries_.emplace(pattern, name);
    }
  }
}

const CapacityPatterns::Entry* CapacityPatterns::FindOther(const std::string& name, const std::string& text,
                                                           bool prefix) const {
  for (auto at = entries_.lower_bound({text, ""});
       at != entries_.end() && (prefix ? at->first.starts_with(text) : at->first == text); ++at) {
    if (at->second != name) {
      return &*at;
    }
  }
  return nullptr;
}

std::string CapacityPatterns::Overlap(const std::string& name, const std::string& pattern) const {
  const auto describe = [&](const Entry& other, const std::string& winner, const char* reason) {
    return absl::StrCat(kinds::Quote(pattern), " of Capacity ", name, " overlaps ", kinds::Quote(other.first),
                        " of Capacity ", other.second, "; models that match both count only against ", winner, reason);
  };
  constexpr const char* kMoreSpecific = ", which is more specific";
  if (const Entry* same = FindOther(name, pattern, false); same != nullptr) {
    return describe(*same, std::min(name, same->second), ", whose name sorts first");
  }
  std::string stem = pattern;
  if (stem.ends_with('*')) {
    stem.pop_back();
    if (const Entry* narrower = FindOther(name, stem, true); narrower != nullptr) {
      return describe(*narrower, narrower->second, kMoreSpecific);
    }
  }
  for (; !stem.empty(); stem.pop_back()) {
    if (const Entry* wider = FindOther(name, stem + "*", false); wider != nullptr) {
      return describe(*wider, name, kMoreSpecific);
    }
  }
  return "";
}

}  // namespace aurora::admin
