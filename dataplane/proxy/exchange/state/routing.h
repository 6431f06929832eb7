// Routing: what has been decided about a request: its targets, and the filters, stored objects and cache entry that
// apply to it. The stages that follow the body get it. Thread: one loop. Pure.
// Always: a member's destructor uses only the members above it, and the ClientSide.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "dataplane/objects/isolation/object_access.h"
#include "dataplane/proxy/exchange/attempts/attempts.h"
#include "dataplane/proxy/exchange/filter_chain.h"
#include "dataplane/proxy/exchange/response/cache_lookup.h"
#include "dataplane/proxy/exchange/state/restart.h"
#include "dataplane/routing/capacity/permit.h"

namespace aurora::exchange {

// It exists from when a request finds its target full until an attempt begins.
struct Queued {
  std::vector<Choice> choices;
  std::vector<capacity::Waiter::Option> options;  // of each choice
  std::optional<capacity::Ticket> ticket;
  Instant since;
  std::optional<Choice> granted;
  std::unique_ptr<capacity::Permit> permit;
};

struct Routing {
  Routing(Context& context, Attempts::Latest& first) : attempts(context, first) {}

  // Whether budgets count the request. If its targets have different workflows, one that has them on is enough.
  bool budgets() const { return restart.workflows_differ() ? restart.budgets() : filters.features().budget; }
  // Whether the provider goes on with the request as a background job, even if its stream is closed.
  bool may_start_job() const { return objects != nullptr && objects->may_start_job(); }
  // Whether another node may have to start from the request as the client has sent it.
  bool MayHandOver(const Context& context) const { return context.gate != nullptr || may_detour; }

  [[no_unique_address]] Attempts attempts;  // The next four fit into its padding.
  bool may_detour : 1 = false;              // The driver can pass the request on to a node that reaches its provider.
  bool may_offload : 1 = false;             // It can also do so because the policy of this node is outdated.
  bool skips_for_media : 1 = false;         // A target was removed because it does not take the media of the request.
  uint8_t without_responses = 0;            // bit mask: the targets that have responded to /responses with 404
  std::unique_ptr<objects::ObjectAccess> objects;  // null: no stored object is concerned
  routing::Expansion expanded;                     // The route of `attempts` points into it.
  Restart restart;
  RequestFilters filters;
  CacheLookup cache;
  std::unique_ptr<Queued> queued;
};

}  // namespace aurora::exchange
