// Handler: serves one request that is no call of a model over HTTP: an MCP message or a WebSocket session. It has the
// events, the Outbox and the borrowing rules of an Exchange (dataplane/proxy/exchange/exchange.h), and holds the parts
// that every such request needs.
// After an upgrade, all further bytes of the client arrive as RequestBody and those of a provider as ResponseBody.
// Thread: one loop. Pure. Always: it ends through Finish, which settles the request once. The expiry of its JWT, key or
// secret ends it as a revocation does.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string_view>

#include "dataplane/base/memory/body_budget.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/exchange/exchange.h"
#include "dataplane/proxy/exchange/response/client_response.h"
#include "dataplane/proxy/settlement/guardrail_call.h"
#include "dataplane/proxy/settlement/settlement.h"

namespace aurora::exchange {

class Handler {
 public:
  struct Deps {
    Context& context;
    const routes::RouteInfo& route;
    std::function<void()> wake;  // makes the driver call Tick soon, but not inside this call
  };

  explicit Handler(Deps deps) : context_(deps.context), route_(deps.route), wake_(std::move(deps.wake)) {}
  virtual ~Handler() = default;
  Handler(const Handler&) = delete;
  Handler& operator=(const Handler&) = delete;

  // As in Exchange.
  void AllowDetour() { may_detour_ = true; }
  void RequestHead(const http::Head& head, Outbox& out);
  virtual void RequestBody(std::string_view bytes, Outbox& out) = 0;
  virtual void RequestEnd(Outbox& /*out*/) {}
  void RequestError(int status, std::string_view code, std::string_view message, Outbox& out);
  virtual void ClientClosed(Outbox& out) { Finish(model::Outcome::kCancelled, out); }

  // For a handler that dials.
  virtual void UpstreamReady(bool /*reused*/, Outbox& /*out*/) {}
  virtual void UpstreamFailed(UpstreamFailure /*failure*/, std::string_view /*detail*/, Outbox& /*out*/) {}
  virtual void ResponseHead(const http::Head& /*head*/, Outbox& /*out*/) {}
  virtual void ResponseBody(std::string_view /*bytes*/, Outbox& /*out*/) {}
  virtual void ResponseEnd(bool /*reusable*/, Outbox& /*out*/) {}
  // For a handler that asks.
  virtual void Replied(int /*status*/, std::string_view /*body*/, Outbox& /*out*/) {}

  virtual void ClientBlocked(Outbox& /*out*/) {}
  virtual void ClientDrained(Outbox& /*out*/) {}
  virtual void UpstreamBlocked(Outbox& /*out*/) {}
  virtual void UpstreamDrained(Outbox& /*out*/) {}

  void Tick(Outbox& out);
  Instant NextDeadline() const {
    return finished_ ? Instant::Never() : woken_ ? context_.now : std::min(Deadline(), expiry_check_at_);
  }
  // Context::snapshot is a newer one.
  void PolicyChanged(Outbox& out);
  void CloseAfterResponse();
  void ShutDown(Outbox& out);

  const model::UsageRecord& record() const { return settlement_.record(); }
  model::UsageRecord ChargeCall(const steps::Call& call, std::string_view response) {
    return settlement::ChargeModelCall({context_, admission_, record()}, call, response);
  }
  memory::Owner owner() const { return admission_.owner(); }
  const model::SecretHash& key_hash() const { return admission_.key_hash(); }
  memory::BodyLease& lease() { return lease_; }
  // After Outbox::hand_over: the whole body, as the client has sent it.
  virtual std::string_view held_body() const { return {}; }

 protected:
  virtual void Begin(const http::Head& head, Outbox& out) = 0;
  // After Wake, and at or after Deadline(); also without a reason.
  virtual void OnTick(Outbox& out) = 0;
  virtual Instant Deadline() const = 0;
  // The key is still valid.
  virtual void OnPolicyChanged(Outbox& /*out*/) {}
  // Ends the request with this error, in whatever form its client can still be told.
  virtual void Reject(const admission::Rejection& rejection, Outbox& out);
  // Completes the record, and says what Settlement needs to know.
  virtual void Summarize(settlement::Ending& /*ending*/) {}
  virtual void OnSettled() {}

  // Checks the key and finds the person. `secret`: a client secret is accepted too, and gets its content.
  admission::Rejected Authenticate(const http::Head& head, std::string_view credential,
                                   policy::ClientSecret* secret = nullptr) {
    admission::Caller caller;
    return Authenticate(head, credential, secret, caller);
  }
  admission::Rejected Authenticate(const http::Head& head, std::string_view credential, policy::ClientSecret* secret,
                                   admission::Caller& caller);
  // Sets the memory that the request holds of the budget for bodies in flight.
  admission::Rejected HoldMemory(uint64_t bytes);
  void Wake();
  // For text that this node has written. That of a server must pass ResponseFilters.
  static Approved Own(std::string_view text) { return OwnMessage::Of(text); }
  void Finish(model::Outcome outcome, Outbox& out);
  // Unless `path` is null, ends the request unsettled, so that another node serves it, and returns true.
  // Requires may_detour(), and that the whole body has arrived.
  bool TakeDetour(const detours::Path* path, Outbox& out);
  // The same if `path` does not lead to the request's provider.
  bool TakeDetourForService(const detours::Path* path, Outbox& out) {
    out.for_service = TakeDetour(path, out);
    return out.for_service;
  }

  Context& context() const { return context_; }
  const routes::RouteInfo& route() const { return route_; }
  admission::Admission& admission() { return admission_; }
  const admission::Admission& admission() const { return admission_; }
  settlement::Settlement& settlement() { return settlement_; }
  model::UsageRecord& usage() { return settlement_.record(); }
  ClientResponse& client() { return client_; }
  const ClientResponse& client() const { return client_; }
  bool draining() const { return draining_; }
  bool finished() const { return finished_; }
  bool may_detour() const { return may_detour_; }

 private:
  void WatchExpiry();
  void CheckExpiry(Outbox& out);

  Context& context_;
  const routes::RouteInfo& route_;
  const std::function<void()> wake_;
  admission::Admission admission_{context_};  // first, because the others point into its snapshot
  settlement::Settlement settlement_{context_};
  ClientResponse client_{context_, settlement_.record()};
  memory::BodyLease lease_;
  Instant expiry_check_at_ = Instant::Never();
  bool woken_ = false;
  bool draining_ = false;
  bool finished_ = false;
  bool may_detour_ = false;
};

// Tells a client that waits for 100 Continue to send its body.
void ContinueIfExpected(const http::Head& head, Outbox& out);

}  // namespace aurora::exchange
