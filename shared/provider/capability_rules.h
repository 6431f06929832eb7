// The built-in rules from which a model's Capabilities follow. Every rule that matches applies, in order.
// Thread: constant data.
#pragma once

#include <span>
#include <string_view>

#include "shared/provider/capabilities.h"

namespace aurora::provider {

// Versions are numbers such as 45 for 4.5. A name without one, such as an alias, counts as the newest.
inline constexpr int kUnversioned = 999;

// Alternatives are separated by '|'; an empty condition always holds.
struct CapabilityRule {
  std::string_view types = {};    // names of provider types
  std::string_view family = {};   // begins a word of the model's name; with '^', its last path segment
  std::string_view variant = {};  // the same, for a second word
  int from = 0;                   // the first version after `family` that matches
  int below = kUnversioned + 1;
  std::string_view set;  // overrides, separated by blanks
};

// These apply before the catalog's reasoning levels.
std::span<const CapabilityRule> FamilyRules();
// These apply after them: what a type of provider imposes on all families, and where the catalog is wrong.
std::span<const CapabilityRule> ProviderRules();

struct RuleSet {
  std::span<const CapabilityRule> families;
  std::span<const CapabilityRule> providers;
};

// CapabilitiesOf with other rules, such as those that an earlier release would have had.
Capabilities CapabilitiesByRules(RuleSet rules, Type type, std::string_view model, const CapabilitySources& sources);

}  // namespace aurora::provider
