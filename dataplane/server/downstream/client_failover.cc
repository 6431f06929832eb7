// ClientConnection, the half for clusters. A request runs as a Forward if the gate does not admit it, or if only other
// nodes can serve it. It can change between Forward and Exchange while nothing of it was executed.
#include <utility>

#include "dataplane/http/headers/request_id.h"
#include "dataplane/server/downstream/cordon.h"
#include "dataplane/server/loop/detours.h"
#include "dataplane/server/loop/failover.h"
#include "dataplane/server/downstream/client_connection.h"
#include "shared/base/check.h"

namespace aurora::server {

using forward::Arrival;

namespace {

forward::Forward::Deps ForwardDeps(loop::LoopState& loop) {
  loop::LoopFailover& failover = *loop.failover;
  return {loop.context, failover.serving(), failover.rules(), failover.budget(), failover.metrics()};
}

// A request that no peer has taken starts again here, where a fallback may turn out to be unreachable too.
constexpr uint8_t kDetoursMax = 2;

std::unique_ptr<forward::Forward> MakeForward(loop::LoopState& loop, Arrival arrival, forward::SavedHead head,
                                              const forward::Caller& caller, std::string_view request_id,
                                              const RequestSource& source) {
  head.SetClient(config::AddressText(source.client()));
  const bool through_peer = arrival == Arrival::kDetour && loop.context.gate == nullptr;
  return std::make_unique<forward::Forward>(through_peer ? loop.detours->ForwardDeps(loop.context) : ForwardDeps(loop),
                                            std::move(head), caller, request_id);
}

Arrival DecideClosed(const loop::LoopFailover& failover, bool from_peer) {
  return forward::Decide({.open = false,
                           .from_peer = from_peer,
                           .forwards = failover.rules().forwards,
                           .leader_elsewhere = failover.serving().peer != nullptr});
}

}  // namespace

// True: an exchange takes the request, to serve it or to refuse it as any node would. False: forward_ has taken it.
bool ClientConnection::MayServe(const http::Head& head) {
  loop::LoopFailover& failover = *loop_.failover;
  page_lines_ = PageLines(loop_, head);
  const exchange::GateLook look = failover.Look();
  const bool diverted = !from_peer_ && CordonDiverts(loop_, wire_);
  const bool open = look.open && !diverted && (!from_peer_ || loop_.context.admission == exchange::Admission::kOpen);
  if (open) {
    loop_.context.term = look.term;
    saved_.Save(head);
    return true;
  }
  failover.metrics().CountRefusal(loop::GatePoint::kHeaders);
  arrival_ = DecideClosed(*loop_.failover, from_peer_);
  forward::Caller caller = forward::CallerOf(head, *loop_.context.arena);
  if (!from_peer_) {
    const std::optional<forward::Caller> judged = forward::Judge(head, loop_.context);
    // A request whose key cannot be checked here does not wait here.
    if (!judged.has_value() || (!judged->authenticated && arrival_ != Arrival::kForward)) {
      saved_.Save(head);
      return true;
    }
    caller = *judged;
  }
  caller.page_lines = page_lines_;
  model::FixedString<64> id;
  heads::ChooseRequestId(head, loop_.context.rng, id);
  saved_.Save(head);
  forward_ = MakeForward(loop_, arrival_, std::move(saved_), caller, id.view(), source_);
  return false;
}

// The result is that of MayServe, for a node of any cluster.
bool ClientConnection::StaysHere(const http::Head& head) {
  exchange::Context& context = loop_.context;
  const bool has_paths = context.detours != nullptr && !context.detours->table().paths.empty();
  detours_left_ = has_paths ? kDetoursMax : 0;
  const bool outdated = context.detours != nullptr && context.detours->table().outdated;
  may_offload_ = outdated && !from_peer_;
  if (outdated && from_peer_ && forward::DetourReason(head) == forward::kDetourOffload) [[unlikely]] {
    ReturnToPeer(head);
    return false;
  }

  if (context.gate != nullptr || PassesOn() || CordonDiverts(loop_, wire_)) {
    if (!MayServe(head)) {
      return false;
    }
  } else if (detours_left_ > 0) {
    page_lines_ = PageLines(loop_, head);
    saved_.Save(head);
  }
  if (detours_left_ == 0 || !context.detours->troubled()) [[likely]] {
    return true;
  }

  std::optional<detours::Ticket> ticket = forward::DetourOf(head, context);
  if (!ticket.has_value() && may_offload_) {
    ticket = forward::OffloadOf(context);
  }
  const bool lags = context.detours->FindCurrentPolicy() != nullptr;
  if (!ticket.has_value() && !lags) {
    return true;
  }
  std::optional<forward::Caller> caller =
      forward::Judge(head, context, lags ? forward::UnknownKey::kMayBeNew : forward::UnknownKey::kReject);
  if (!caller.has_value()) {
    return true;
  }
  if (caller->key_may_be_new) {
    ticket = {.provider = std::string(detours::kCurrentPolicy), .model = "", .since = context.now};
  } else if (!ticket.has_value() || !caller->authenticated) {
    return true;
  }

  caller->page_lines = page_lines_;
  model::FixedString<64> id;
  heads::ChooseRequestId(head, context.rng, id);
  arrival_ = Arrival::kDetour;
  forward_ = MakeForward(loop_, arrival_, std::move(saved_), *caller, id.view(), source_);
  forward_->SetDetour(*std::move(ticket), from_peer_);
  return false;
}

// The policy of this node is no more current than that of the peer.
void ClientConnection::ReturnToPeer(const http::Head& head) {
  exchange::Context& context = loop_.context;
  model::FixedString<64> id;
  heads::ChooseRequestId(head, context.rng, id);
  saved_.Save(head);
  arrival_ = Arrival::kNotHere;
  forward_ = std::make_unique<forward::Forward>(loop_.detours->ForwardDeps(context), std::move(saved_),
                                                forward::CallerOf(head, *context.arena), id.view());
}

void ClientConnection::HandOver(const detours::Path* detour, bool for_service) {
  AURORA_CHECK(upstream_ == nullptr);
  upstream_blocked_ = false;
  last_failure_ = loop::kFailures;
  if (forward_ == nullptr) {
    HandOverToPeer(detour, for_service);
  } else {
    ServeAfterAll();
  }
  dial_count_ = 0;
  if (loop_.draining || close_when_done_) {
    Step([](auto& e) { e.CloseAfterResponse(); });
  }
}

// No provider has executed the request. Without `detour`, the gate has closed.
void ClientConnection::HandOverToPeer(const detours::Path* detour, bool for_service) {
  const bool session = handler_ != nullptr;
  const model::UsageRecord& record = session ? handler_->record() : exchange_->record();
  forward::Caller known;
  known.sha256 = session ? handler_->key_hash() : exchange_->key_hash();
  known.owner = caller();
  known.authenticated = true;
  known.key_id = record.auth_key_id.view();
  known.dialect = session ? model::Dialect::kOpenAi : exchange_->dialect();
  known.endpoint = record.endpoint;
  known.page_lines = page_lines_;
  known.repeatable = !record.requested_model.view().empty();

  const std::string_view body = session ? handler_->held_body() : exchange_->held_body();
  saved_.SetBody(body.size(), !session && exchange_->inflated());
  arrival_ = detour == nullptr ? DecideClosed(*loop_.failover, from_peer_) : Arrival::kDetour;
  forward_ = MakeForward(loop_, arrival_, std::move(saved_), known, record.request_id.view(), source_);
  forward_->TakeBody(body, session ? handler_->lease() : exchange_->lease());
  if (detour != nullptr) {
    // An offload that returns leaves the request its detours around a provider that this node cannot reach.
    if (detour->names.provider.starts_with(detours::kOffload)) {
      may_offload_ = false;
    } else {
      --detours_left_;
    }
    forward_->SetDetour({.provider = detour->names.provider,
                         .model = std::string(record.requested_model.view()),
                         .since = loop_.context.now,
                         .for_service = for_service},
                        from_peer_);
    if (loop_.context.snapshot->counts && dial_count_ > 0) {
      forward_->AwaitRefund();
    }
  }

  // This gives back what the request has reserved of its limits.
  if (session) {
    handler_.reset();
  } else {
    loop_.GiveExchange(std::move(exchange_));
  }
  large_ = false;
  forward_->Begin(arrival_, /*greeted=*/true, loop_.outbox);
}

// Our own gate has opened, or a detour has led to no other node. The request starts again, as if it had just arrived.
void ClientConnection::ServeAfterAll() {
  std::string text;
  forward_->head().AppendAsReceived(text, forward_->record().request_id.view());
  http::Limits limits = loop_.limits;
  limits.head_bytes_max = std::max(limits.head_bytes_max, text.size());  // it has grown by lines of this node
  http::Decoder decoder(http::Decoder::Kind::kRequest, limits, &loop_.head);
  if (std::string_view in = text; decoder.Next(in) != http::Decoder::Event::kHead) {
    const http::Error& error = decoder.error();
    forward_->RejectHandOver({error.status, error.reason, error.text, ""}, loop_.outbox);
    return;
  }
  std::unique_ptr<forward::Forward> waited = std::move(forward_);
  if (loop_.failover != nullptr) {
    loop_.context.term = loop_.failover->Look().term;
  }
  saved_ = std::move(waited->head());
  Open(decoder.head());
  exchange_ != nullptr ? exchange_->RequestHead(decoder.head(), loop_.outbox)
                       : handler_->RequestHead(decoder.head(), loop_.outbox);
  if (!waited->body().empty()) {
    Step([&](auto& e) { e.RequestBody(waited->body(), loop_.outbox); });
  }
  if (request_over_) {
    Step([&](auto& e) { e.RequestEnd(loop_.outbox); });
  }
  loop_.outbox.resume_client = !loop_.outbox.pause_client;
  loop_.loop.Retire(std::move(waited));  // the outbox may still refer to its bytes
}

// Called before each write to a provider. The kernel may have paused this thread between the check of the gate and the
// write in the same callback; then the gate is checked again.
void ClientConnection::LookAtGate() {
  exchange::Outbox& out = loop_.outbox;
  loop::LoopFailover& failover = *loop_.failover;
  if (out.gate_closed) {
    failover.metrics().CountRefusal(loop::GatePoint::kBeforeWrite);
  } else if (exchange_ != nullptr && upstream_ != nullptr && !out.upstream.empty() &&
             failover.ShutAfterStall(loop_.context.admitted_ns)) {
    failover.metrics().CountRefusal(loop::GatePoint::kStall);
    exchange_->WriteRefused(out);
  }
}

void ClientConnection::RoleChanged() {
  if (phase_ == Phase::kBusy && forward_ != nullptr) {
    forward_->RoleChanged(loop_.outbox);
    Drain();
  } else if (phase_ == Phase::kBusy && exchange_ != nullptr) {
    exchange_->DetoursChanged(loop_.outbox);
    DrainIfLong();
  }
}

void ClientConnection::PeerFrozen(uint64_t peer_id) {
  if (Awaits(peer_id)) {
    forward_->PeerFrozen(peer_id, loop_.outbox);
    Drain();
  }
}

void ClientConnection::ShutDown() {
  if (phase_ == Phase::kBusy && admin_ == nullptr) {
    if (exchange_ != nullptr) {
      exchange_->ShutDown(loop_.outbox);
    } else if (handler_ != nullptr) {
      handler_->ShutDown(loop_.outbox);
    } else {
      forward_->ShutDown(loop_.outbox);
    }
    Drain();
  }
  Cut();
}

}  // namespace aurora::server
