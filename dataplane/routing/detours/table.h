// Table: for each provider, the other nodes that could serve its requests instead of this one. The servers of
// guardrails and MCP servers count as providers. dataplane/routing/reach computes it. Source: docs/internals/reach.md.
// Thread: immutable once it is published; all loops share it.
// Always: a provider has a path only while some other node reports that it reaches it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/types.h"
#include "shared/base/time.h"

namespace aurora::detours {

// The slot of the providers that stand for the peers of a table.
inline constexpr model::Slot kPeerSlot = model::kFileSlot - 1;

// The name of the path to the peers with the current policy. It exists only while this node lags, and counts as lost.
inline constexpr std::string_view kCurrentPolicy = "/policy";
// While the policy of this node is outdated, it offloads even the requests that it could serve. This path leads to the
// current peers that have all of its providers. With a provider's name appended, it leads to the others that have that.
inline constexpr std::string_view kOffload = "/policy/";

// Nodes tell each other their models by this hash. It ignores case, as routing does.
uint32_t ModelHash(std::string_view name);

// The model names that lead to one provider.
struct ProviderNames {
  // True for "provider/anything" and for the provider's listed models.
  bool Includes(std::string_view model) const;

  std::string provider;
  std::vector<uint32_t> models = {};  // sorted
};

struct Peer {
  uint64_t id = 0;          // the same number whenever it has the same address
  model::Provider address;  // its node id, and its port for forwarded requests
  bool same_region = true;
  bool has_problem = false;
  bool has_all_providers = true;  // of this node, so its list of models lacks nothing
  // Its providers that only_in_regions keeps from this node.
  std::vector<ProviderNames> excluded = {};
  // The sorted hashes of the aliases of which only_in_regions keeps a target from it.
  std::vector<uint32_t> restricted_aliases = {};
};

struct Path {
  struct Hop {
    std::shared_ptr<const Peer> peer;
    bool confirmed = false;  // Its report is recent enough to send it requests.
  };

  bool HasConfirmedHop() const;

  ProviderNames names;  // has models only with `unlisted`
  model::Dialect dialect = model::Dialect::kOpenAi;
  bool lost = false;      // This node's probes fail.
  bool missing = false;   // This node does not have the provider.
  bool unlisted = false;  // It is missing, or this node could not read its list of models.
  Instant verified = {};  // A probe that began at this time has succeeded.
  std::vector<Hop> hops = {};
};

struct Table {
  std::map<std::string, Path, std::less<>> paths;  // by provider
  // In active_passive no peer takes requests. They wait until the lease has moved to one.
  bool moves_lease = false;
  // The control plane of this node has been missing for 10 s. With `moves_lease`, the lease has ended by then instead.
  bool outdated = false;
};

}  // namespace aurora::detours
