// Judge: decides whether this node can refuse a request itself, before another node is asked to serve it: unknown
// paths, invalid keys, policy that is not loaded. Source: docs/internals/failover.md#traffic. Thread: pure.
// Always: it refuses only requests that exchange::Exchange refuses before it reads the body. So the exchange can write
// those answers.
#pragma once

#include <optional>
#include <string_view>

#include "dataplane/proxy/exchange/context.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/base/memory/owner.h"
#include "dataplane/base/types/types.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/routing/detours/detours.h"
#include "shared/http/message.h"

namespace aurora::forward {

// The caller, as far as a node needs to know that does not serve the request.
struct Caller {
  model::SecretHash sha256{};  // hash of the caller's key
  memory::Owner owner;
  bool authenticated = false;
  bool key_may_be_new = false;  // This node lags behind the policy, and does not know the key.
  bool repeatable = false;      // The request only reads or calls a model, unlike the call of a tool or an upload.
  model::FixedString<40> key_id;
  model::Dialect dialect = model::Dialect::kOpenAi;
  model::Endpoint endpoint = model::Endpoint::kOther;
  std::string_view page_lines;  // what answers of this node tell the caller's web page (heads::Cors::LinesFor)
};

enum class UnknownKey : bool { kReject, kMayBeNew };

// Absent: the exchange will refuse the request. Not authenticated: this node has just started and knows no keys yet;
// the node that serves the request checks the key.
std::optional<Caller> Judge(const http::Head& head, const exchange::Context& context,
                            UnknownKey unknown_key = UnknownKey::kReject);
// Returns a ticket if the headers alone show that the request needs a provider that this node lacks. An exchange would
// respond to such a request before its body. Requires Context::detours.
std::optional<detours::Ticket> DetourOf(const http::Head& head, const exchange::Context& context);
// Returns a ticket if the policy of this node is outdated, and a current peer that has all of its providers would take
// a request now. Requires Context::detours.
std::optional<detours::Ticket> OffloadOf(const exchange::Context& context);
// Sets only what the route says: dialect, endpoint and repeatable.
Caller CallerOf(const http::Head& head, memory::Arena& arena);

}  // namespace aurora::forward
