// Detours: decides for the requests of one loop which of them leave this node, and where they go. They leave because it
// cannot use a provider or service that they need, or because it lags behind the policy.
// Source: docs/internals/reach.md. Thread: one loop. Pure. Errors: none.
// Lifetime: a Path is valid until the next Adopt.
// Always: only connections, probes and the peers themselves decide, never a provider's response.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/routing/detours/table.h"
#include "dataplane/routing/router/route.h"

namespace aurora::detours {

// How long a request waits for probes or for the lease before this node tries it after all.
inline constexpr Duration kWaitMax = Duration::Seconds(15);

// Receives what the loops observe. Its methods are called on every loop's thread.
class Observer {
 public:
  virtual ~Observer() = default;
  // A connection to the provider has failed or is slow, so it should be probed now.
  virtual void Suspect(std::string_view provider) = 0;
  // A request has needed the provider.
  virtual void Used(std::string_view provider) = 0;
  // A request has been sent to a peer.
  virtual void Forwarded() = 0;
  // A peer's port has accepted no connection.
  virtual void CannotConnect(std::string_view node_id) = 0;
};

// One request that is leaving this node.
// `caller` chooses the witness, and one that reports a problem comes last. If a peer accepts no connection within 2 s
// or returns x-aurora-not-executed, the next one is tried, and finally this node with its fallbacks.
struct Ticket {
  // Returns true if this node could serve the request, and would only apply outdated policy to it.
  bool offloads() const { return provider.starts_with(kOffload); }

  std::string provider;
  std::string model;  // as the client has named it; "": the request names none
  Instant since;
  bool lists_models = false;
  bool for_service = false;  // `provider` is not the request's target, so the providers of its key do not matter.
  uint32_t caller = 0;       // a hash of its key and person
  std::vector<uint64_t> tried = {};  // the peers that have not taken it
};

// What a request does next. With neither member set, this node serves it after all.
struct Step {
  std::shared_ptr<const Peer> peer = nullptr;
  bool waits = false;
};

// A request leaves after routing, and before guardrails, the cache and limits. It leaves at its headers if it lists
// models, names a lacking provider, or concerns files or batches of a protocol without a provider here. It also leaves
// after a failed connection: 0.4 s later if it has reserved limits, so that the peer knows of the refund.
class Detours {
 public:
  explicit Detours(Observer& observer) : observer_(observer) {}

  void Adopt(std::shared_ptr<const Table> table);
  const Table& table() const { return *table_; }
  Observer& observer() const { return observer_; }
  // False while this node can serve all that its peers can, which spares requests all further checks.
  bool troubled() const { return troubled_; }

  // Returns null if no peer reaches the provider.
  const Path* Find(std::string_view provider) const;
  // Returns a path only if this node is known not to reach the provider.
  const Path* FindLost(std::string_view provider) const;
  // Returns a path if the target that a healthy node would try first for `model` is out of this node's reach. `route`
  // has no candidate if this node does not know the name.
  const Path* FindForModel(const model::Catalog& catalog, const routing::Route& route, std::string_view model) const;
  // Returns a path if this node does not know the model, and only a provider that it cannot use lists it.
  const Path* FindUnlisted(std::string_view model) const;
  // Returns a path if this node lacks the server or does not reach it, or has suspected it since that time.
  const Path* FindForService(std::string_view server, Instant suspected_since = Instant::Never()) const;
  // Returns a path only while this node lags behind the policy.
  const Path* FindCurrentPolicy() const { return FindLost(kCurrentPolicy); }
  // Returns a path if the policy of this node is outdated, and a current peer would take the request now. Before
  // routing, `provider` and `model` are empty.
  const Path* FindOffload(std::string_view provider, std::string_view model, const model::Catalog& catalog,
                          Instant now) const;

  // A connection of this loop to the server has failed or is slow.
  void Suspect(std::string_view server, Instant now);

  Step Next(const Ticket& ticket, const model::Catalog& catalog, Instant now) const;
  // No connection to the peer could be made, so it gets no requests for a few seconds.
  void Avoid(const Peer& peer, Instant now);
  // The same for a peer that does not react to a probe.
  void AvoidFrozen(uint64_t peer_id, Instant now);
  // The peer is overloaded or outdated itself. For a few seconds it gets only requests that this node cannot serve.
  void PauseOffload(const Peer& peer, Instant now);

 private:
  const Path* FindForAlias(const model::Catalog& catalog, const routing::Route& route) const;
  bool MayTake(const Peer& peer, const Ticket& ticket, const model::Catalog& catalog, Instant now) const;

  Observer& observer_;
  std::shared_ptr<const Table> table_ = std::make_shared<const Table>();
  std::vector<const Path*> unlisted_;
  std::map<uint64_t, Instant> avoided_until_;                 // by peer
  std::map<uint64_t, Instant> offload_paused_until_;          // by peer
  std::map<std::string, Instant, std::less<>> suspected_at_;  // by server; only those with a path
  bool troubled_ = false;
};

}  // namespace aurora::detours
