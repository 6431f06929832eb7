// StateOfLimits: what is left of limits and budgets, over all nodes. Source: docs/reference/limits.md. Thread: one
// loop, between its callbacks. Bounds: kLimitsMax limits, the most used ones first.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "dataplane/proxy/exchange/context.h"

namespace aurora::explain {

inline constexpr size_t kLimitsMax = 1000;

// An aurora.v1.ListLimitsResponse in JSON. `key`: id or name; the limits that cover its requests. "" = those that
// several keys share, and budgets of single keys. "" is returned for a key that does not exist, or a name of several.
// `person`: the name of one for whom the key sends them.
std::string StateOfLimits(const exchange::Context& loop, std::string_view key, std::string_view person,
                          bool with_states);

// The same without a key, but up to kLimitLinesMax of them and cheaper to read. Each is a line with tabs between unit,
// window, max, left, set_aside, key id and user path, and then its credit, name and patterns if it has any.
// A line that begins with "+" adds its zone and imported spend, and one with "=" a budget's state.
inline constexpr size_t kLimitLinesMax = 30'000;
std::string LinesOfLimits(const exchange::Context& loop);
// Such lines for the instances that user paths have of the defaults of their parents. `paths`: one on each line.
std::string LinesOfInstances(const exchange::Context& loop, std::string_view paths);

}  // namespace aurora::explain
