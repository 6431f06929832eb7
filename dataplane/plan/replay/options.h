// Options: what each candidate of a route would make of a group of requests, and at which cost.
// Source: docs/reference/rehearsals.md#what-is-checked. Thread: one at a time.
// Always: what a target has served counts for more than what the model catalog says of it.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/plan/replay/types.h"
#include "dataplane/routing/capacity/cost.h"
#include "dataplane/routing/router/route.h"

namespace aurora::plan {

// Why a target cannot take a request. Each leads elsewhere, as in docs/reference/retries.md.
enum class Obstacle : uint8_t {
  kNone,
  kContextWindow,  // to the alias's fallbacks for long prompts
  kMedia,          // to the client
  kSearch,         // to the next target
  kOversized,      // the same
};

// Nano USD for an average request.
struct Costs {
  double warm = 0;       // once the target has cached what it can
  double cold = 0;       // if the conversations have just come from elsewhere
  double as_cached = 0;  // if it had the caches of the target that has served them
  double uncached = 0;
};

struct Option {
  const model::Provider* provider = nullptr;  // null: this node does not have it, or the request needs none
  std::string provider_name = {};
  std::string name = {};  // "provider/model"
  bool for_long_prompts = false;
  // The targets of the lowest tier share the requests by weight. Of one target, only its first candidate counts.
  uint32_t tier = 0;
  uint32_t target = 0;
  double weight = 1;

  Obstacle obstacle = Obstacle::kNone;
  std::string why = {};  // the obstacle as a sentence

  const model::Capacity* capacity = nullptr;
  Duration queue = {};
  capacity::Amounts amounts = {};  // of an average request
  Costs costs = {};

  bool lacks_window = false;  // These three say what is unknown of it.
  bool lacks_modalities = false;
  bool lacks_price = false;
  bool translated = false;

  // `down` has the names of providers, and "provider/model" of single models.
  bool IsAmong(const StringSet& down) const { return down.contains(provider_name) || down.contains(name); }
};

// A target of the name that is no candidate.
struct Excluded {
  std::string provider_name;
  std::string name;
  bool forbidden = false;  // otherwise its provider does not serve the endpoint
};

class Options {
 public:
  // `groups` show what targets have served.
  Options(const model::Catalog& catalog, std::span<const Group> groups, int64_t unix_s);

  // In the order of the route, without the fallbacks that the group has no use for. `endpoint` is null unless the name
  // has chosen the route.
  std::vector<Option> Of(const routing::Route& route, std::string_view asked, const routes::RouteInfo* endpoint,
                         const Group& group);
  // The group's tokens as this model would bill them.
  model::TokenCounts TokensAt(const model::Provider& provider, std::string_view model, const model::Alias* alias,
                              const Group& group);

 private:
  struct Served {
    int64_t input_tokens = 0;  // the most
    uint8_t features = 0;
  };

  Option Describe(const routing::Route& route, uint32_t index, std::string_view asked,
                  const routes::RouteInfo* endpoint, const Group& group);
  void FindObstacle(const model::Facts* facts, std::string_view model, const routes::RouteInfo* endpoint,
                    const Group& group, Option& option);
  Costs CostsAt(const model::Facts* facts, std::string_view model, const model::TokenCounts& tokens, const Group& group,
                Option& option);
  const provider::Capabilities& CapabilitiesOf(const model::Provider& provider, std::string_view model);

  const model::Catalog& catalog_;
  const int64_t unix_s_;
  StringMap<Served> served_;  // these two by "provider/model"
  std::map<std::string, provider::Capabilities> capabilities_of_unlisted_;
};

// `question` has been resolved to `route`.
std::vector<Excluded> FindExcluded(const model::Catalog& catalog, const routing::Question& question,
                                   const health::Health& health, const routing::Route& route);

// The context windows of all models that can stand in for another one, in any order.
std::vector<int64_t> ContextWindowsOf(const model::Catalog& catalog);

}  // namespace aurora::plan
