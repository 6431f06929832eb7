// Which limits of user paths cover a request. Source: docs/reference/limits.md. Thread: pure.
#pragma once

#include <algorithm>
#include <span>
#include <string_view>

#include "dataplane/base/types/counted_limit.h"

namespace aurora::model {

// A child's RateLimit replaces the default one as a whole, and its Budget the default of the same period. A
// ModelBudget replaces the one of the same name.
inline bool ReplacesDefault(const CountedLimits& own, const CountedLimit& fallback) {
  const bool budget = fallback.unit == LimitUnit::kMicroUsd;
  return std::any_of(own.begin(), own.end(), [&](const CountedLimit& limit) {
    if (!limit.model_budget().empty() || !fallback.model_budget().empty()) {
      return limit.model_budget() == fallback.model_budget();
    }
    return (limit.unit == LimitUnit::kMicroUsd) == budget && (!budget || limit.window == fallback.window);
  });
}

// A person is always recorded in lower case, but their limits may be written as /team/Ann.
inline std::string_view PathOfOwnLimits(const SharedLimits& shared, std::string_view path) {
  const auto spelled = shared.spellings.empty() ? shared.spellings.end() : shared.spellings.find(path);
  return spelled == shared.spellings.end() || shared.by_path.contains(path) ? path : spelled->second;
}

inline bool SkipsTeam(const SharedLimits& shared, const CountedLimit& fallback, std::string_view path) {
  return fallback.people_only && shared.teams.contains(path);
}

// Calls `visit(limit, child)` for the limits of `path` and of the paths above it. `child` is empty unless the limit is
// a default, of which that path has an instance. `final`: no person will be appended to the path.
template <class Visit>
void ForEachCovering(const SharedLimits& shared, std::string_view path, bool final, Visit visit) {
  if (path.empty()) {
    path = "/";  // A key without a team counts against the limits of all.
  }

  const auto defaults_below = [&shared](std::string_view parent) {
    const auto found = shared.defaults.empty() ? shared.defaults.end() : shared.defaults.find(parent);
    return found == shared.defaults.end() ? std::span<const CountedLimit>() : std::span(*found->second);
  };
  for (const CountedLimit& limit : defaults_below(path)) {
    if (final && !SkipsTeam(shared, limit, path)) {
      visit(limit, std::string_view());
    }
  }
  for (std::string_view named = PathOfOwnLimits(shared, path); !path.empty(); named = path = ParentPath(path)) {
    // A key on the literal path "/team/*" is a child like any other.
    const auto own = path.ends_with(kEachChild) ? shared.by_path.end() : shared.by_path.find(named);
    if (own != shared.by_path.end()) {
      for (const CountedLimit& limit : own->second) {
        visit(limit, std::string_view());
      }
    }
    for (const CountedLimit& limit : defaults_below(ParentPath(path))) {
      const bool replaced = own != shared.by_path.end() && ReplacesDefault(own->second, limit);
      if (!replaced && !SkipsTeam(shared, limit, path)) {
        visit(limit, path);
      }
    }
  }
}

}  // namespace aurora::model
