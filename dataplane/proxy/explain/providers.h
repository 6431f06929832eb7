// SeenOf: how a loop finds its providers now: circuits, credentials that rest, how soon answers begin. Source:
// dataplane/routing/health. Thread: one loop, between its callbacks. Units: milliseconds. Bounds: kModelNamesMax names
// of models for each provider.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "dataplane/proxy/exchange/context.h"
#include "dataplane/routing/health/health.h"

namespace aurora::explain {

inline constexpr size_t kModelNamesMax = 1000;

struct FailureSeen {
  health::Incident incident;
  int64_t age_ms = 0;
};

struct KeySeen {
  std::string id;
  int64_t rests_ms = 0;  // what is left of its cooldown; 0 = it is in use
  std::optional<FailureSeen> failure = {};
};

struct ServerSeen {
  std::string address;
  std::string_view state;
  std::string reason;
  int64_t running_requests = 0;
  int64_t first_token_ms = 0;
};

struct ProviderSeen {
  std::string name;
  health::BreakerState circuit = health::BreakerState::kClosed;  // of its connections
  std::set<std::string> failing;                                 // models whose circuit is open
  std::vector<KeySeen> keys;
  int64_t answers_after_ms = 0;     // on average over its models; 0 = none has answered yet
  std::vector<std::string> models;  // if they were asked for
  std::vector<ServerSeen> servers;  // of a pool; all loops see the same
  // AddCauses fills these.
  std::optional<FailureSeen> last_failure;
  std::optional<std::string> probe_error;  // "": the latest probe has succeeded
  std::optional<int64_t> served_models;
};

std::vector<ProviderSeen> SeenOf(const exchange::Context& loop, bool models);
// Adds the failures and the number of models to the result of SeenOf for the same loop.
void AddCauses(const exchange::Context& loop, std::vector<ProviderSeen>& providers);

// An aurora.v1.GetProviderStatusResponse in JSON. `loops`: what each loop sees of the same providers. Of a circuit and
// of a resting key the worst counts.
std::string JsonOf(const std::vector<std::vector<ProviderSeen>>& loops);

// What became of a question to a provider with one of its keys.
struct TriedKey {
  std::string id;
  std::string problem;  // "" = the provider accepts it
  size_t models = 0;    // in its list
  int64_t took_ms = 0;
  bool untested = false;  // there is nothing to ask for
};
// An aurora.v1.TestProviderResponse in JSON.
std::string JsonOf(const std::vector<TriedKey>& keys);

}  // namespace aurora::explain
