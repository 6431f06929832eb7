#include "dataplane/server/downstream/client_connection.h"

#include <algorithm>
#include <utility>

#include "dataplane/http/headers/base_path.h"
#include "dataplane/http/headers/endpoints.h"
#include "dataplane/routing/auth/authenticate.h"
#include "dataplane/server/upstream/pool.h"
#include "shared/base/check.h"
#include "shared/crypto/secret.h"

namespace aurora::server {

using exchange::Outbox;
using exchange::UpstreamFailure;

namespace {
// A call adds a few pieces to the outbox. If it already holds this many, it is carried out first.
constexpr size_t kPiecesBeforeDrain = 8;
}  // namespace

ClientConnection::ClientConnection(loop::LoopState& loop, ClientOwner& owner, const IpAddress& remote, bool from_peer)
    : loop_(loop),
      owner_(owner),
      wire_(loop.wires, *this),
      decoder_(http::Decoder::Kind::kRequest, loop.limits, &loop.head),
      source_(remote, loop.options.trusted_proxies, from_peer),
      from_peer_(from_peer) {}

void ClientConnection::Start(std::unique_ptr<uv::TcpStream> stream,
                             std::unique_ptr<tls::Session> session) {
  // A connection that never sends anything is closed after the head timeout too, unless it is a spare connection of
  // another node.
  head_begun_ = !from_peer_;
  loop_.Arm(*this, loop_.context.now + (from_peer_ ? loop_.options.idle_timeout : loop_.options.head_timeout));
  wire_.Accept(std::move(stream), std::move(session));
}

std::span<char> ClientConnection::WireRoom() {
  if (phase_ == Phase::kIdle) {
    return {loop_.loop.read_buffer(), kFirstReadBytes};
  }
  if (phase_ != Phase::kBusy || request_over_ || exchange_ == nullptr) {
    return {};
  }
  return exchange_->BodyRoom(decoder_.length_left());
}

void ClientConnection::OnWireData(std::span<char> bytes) {
  loop_.Refresh();
  if (awaits_turn() && !request_over_) [[unlikely]] {  // TLS had decrypted more before the pause
    loop::Turns::Leave(*this);
    wire_.Resume();
  }
  Process({bytes.data(), bytes.size()});
}

void ClientConnection::Process(std::string_view in) {
  for (bool more = true; more;) {
    if (phase_ == Phase::kFlushing || phase_ == Phase::kLingering || phase_ == Phase::kClosed) {
      KeepLingering();
      break;  // the data is not needed
    }
    // Bytes are decoded in the order of their arrival, and a client that takes no responses gets no further ones.
    if ((phase_ == Phase::kBusy && request_over_) ||
        (phase_ == Phase::kIdle && (!pipelined_.empty() || wire_.blocked()) && decoder_.idle())) {
      if (!in.empty()) {
        OnBytesAfterRequest(in);
      }
      break;
    }
    switch (decoder_.Next(in)) {
      case http::Decoder::Event::kNeedMore:
        more = false;
        if (phase_ == Phase::kBusy) {
          Drain();
          PaceReading();
        } else if (phase_ == Phase::kIdle && !head_begun_ && !decoder_.idle()) {
          head_begun_ = true;
          loop_.Arm(*this, loop_.context.now + loop_.options.head_timeout);
        }
        break;
      case http::Decoder::Event::kHead:
        OnHead();
        break;
      case http::Decoder::Event::kBody:
        if (phase_ == Phase::kBusy) {
          Step([&](auto& e) { e.RequestBody(decoder_.body(), loop_.outbox); });
          DrainIfLong();
        } else if ((discarded_ += decoder_.body().size()) > kDiscardMax) {
          CloseAfterFlush(true);
        }
        break;
      case http::Decoder::Event::kEnd:
        request_over_ = true;
        if (phase_ == Phase::kBusy) {
          if (exchange_ == nullptr || TakeTurn()) [[likely]] {
            Step([&](auto& e) { e.RequestEnd(loop_.outbox); });
          }
          Drain();
        } else if (phase_ == Phase::kDiscard) {
          NextRequest();
        }
        break;
      case http::Decoder::Event::kError:
        OnFramingError(decoder_.error());
        more = false;
        break;
    }
  }
}

void ClientConnection::OnBytesAfterRequest(std::string_view in) {
  if (websocket_) {
    Step([&](auto& e) { e.RequestBody(in, loop_.outbox); });
    Drain();
    return;
  }
  pipelined_.append(in);
  if (pipelined_.size() >= kPipelinedMax) {
    wire_.Pause();
  }
}

// False: the request waits, and OnTurn follows.
bool ClientConnection::TakeTurn() {
  large_ = large_ || (exchange_->record().request_bytes > kLargeBytes && exchange_->awaits_body());
  return loop_.turns.Open(loop_.context.now) || !exchange_->awaits_body() ||
         loop_.turns.Enter(*this, caller(), large_ || exchange_->inflated(), loop_.context.now);
}

// In an iteration that runs long, the next part of a large body is read in its key's turn.
void ClientConnection::PaceReading() {
  if (phase_ == Phase::kBusy && exchange_ != nullptr && exchange_->reads_in_bulk() &&
      !loop_.turns.Open(loop_.context.now) && !loop_.turns.Enter(*this, caller(), false, loop_.context.now)) {
    wire_.Pause();
  }
}

Duration ClientConnection::OnTurn() {
  if (!request_over_) {
    wire_.Resume();
    return Duration::Micros(250);  // about one read
  }
  // A tiny request is slow only if the machine is, and shorter slices would then only add system calls.
  constexpr uint64_t kTinyBytes = 2048;
  constexpr Duration kTinyTimeMax = Duration::Micros(100);
  const bool tiny = exchange_->record().request_bytes <= kTinyBytes && !exchange_->inflated();
  const Instant began = loop_.context.now;
  exchange_->RequestEnd(loop_.outbox);
  exchange_->Tick(loop_.outbox);  // if it waits for memory; the end of the request then changes nothing
  Drain();
  return tiny ? std::min(Duration(), kTinyTimeMax - (uv::Loop::Now() - began)) : Duration();
}

void ClientConnection::OnHead() {
  const http::Head& head = decoder_.head();
  head_begun_ = false;
  method_ = head.method;
  source_.OnHead(head);
  const std::string_view sent_target = head.target;
  if (!loop_.options.base_path.empty() && !from_peer_) [[unlikely]] {
    loop_.head.head.target = heads::WithoutBasePath(loop_.options.base_path, sent_target, loop_.arena);
  }

  if (MayHaveLocalReply(head.target) && !from_peer_) [[unlikely]] {  // that port serves only the client API
    if (const std::optional<LocalReply> reply = ReplyLocally(loop_, head, sent_target, close_when_done_)) {
      Reply(*reply);
      return;
    }
  }
  if (loop_.context.snapshot == nullptr && !PassesOn()) [[unlikely]] {
    Reply(ReplyWhileStarting(loop_, head, close_when_done_, from_peer_));
    return;
  }
  if (loop_.options.admin.has_value() && AdminForward::IsAdminPath(head.target) && !from_peer_) [[unlikely]] {
    admin_ = std::make_unique<AdminForward>(loop_.context, *loop_.options.admin,
                                            AdminForward::Client{.address = config::AddressText(source_.client()),
                                                                 .tls = wire_.tls() || source_.ProxyReportsTls(head)},
                                            loop_.options.admin_relay_proof);
  } else if ((loop_.failover == nullptr && loop_.context.detours == nullptr) || StaysHere(head)) {
    Open(head);
  } else {
    websocket_ = heads::WantsWebSocket(head);
  }
  phase_ = Phase::kBusy;
  dial_count_ = 0;
  last_failure_ = loop::kFailures;
  client_blocked_ = upstream_blocked_ = false;
  const bool crowded = wire_.tls() && !websocket_ && loop_.context.bodies != nullptr && loop_.context.bodies->crowded();
  // A client on a keep-alive connection would never ask the balancer for another node. A new session may stay.
  const bool moves_client = loop_.ops.cordoned() && handler_ == nullptr;
  if (loop_.draining || close_when_done_ || crowded || moves_client) {
    Step([](auto& e) { e.CloseAfterResponse(); });
  }
  if (exchange_ != nullptr) [[likely]] {
    exchange_->RequestHead(head, loop_.outbox);
    const model::UsageRecord& record = exchange_->record();
    begun_ = record.endpoint;
    if (record.status == 401) [[unlikely]] {
      rejected_key_ = crypto::Secret(std::string(policy::ExtractCredential(head))).Redacted();
    }
  } else if (handler_ != nullptr) {
    handler_->RequestHead(head, loop_.outbox);
    begun_ = handler_->record().endpoint;
  } else if (forward_ != nullptr) {
    forward_->Begin(arrival_, false, loop_.outbox);
    begun_ = forward_->record().endpoint;
  } else {
    admin_->RequestHead(head, loop_.outbox);
    begun_ = model::Endpoint::kAdmin;
  }
  wire_.charge().PassTo(caller());  // also while it is idle afterwards
  loop_.metrics.Begin(begun_);
  DrainIfLong();
}

// Makes the exchange or the handler of a request that this node serves.
void ClientConnection::Open(const http::Head& head) {
  const routes::RouteInfo* const route =
      heads::MayHaveHandler(head) ? heads::FindHandlerRoute(head, loop_.arena) : nullptr;
  if (route == nullptr) [[likely]] {
    exchange_ = loop_.TakeExchange();
    if (detours_left_ > 0) {
      exchange_->AllowDetour();
    }
    if (may_offload_) [[unlikely]] {
      exchange_->AllowOffload();
    }
    if (from_peer_ && forward::DetourReason(head) == forward::kDetourRescue) [[unlikely]] {
      exchange_->NoteDetoured();
    }
    return;
  }
  websocket_ = heads::WantsWebSocket(head);
  handler_ = owner_.MakeHandler(*route, source_, [this] { loop_.Arm(*this, loop_.context.now); });
  if (detours_left_ > 0) {
    handler_->AllowDetour();
  }
}

void ClientConnection::Reply(const LocalReply& reply) {
  loop_.arena.Reset();  // No Drain follows, and the request's target may be there.
  discarded_ = 0;
  phase_ = Phase::kDiscard;
  loop_.Arm(*this, loop_.context.now + loop_.options.head_timeout);
  if (!wire_.Write(std::string_view(reply.text))) {
    Close();
  } else if (reply.close) {
    CloseAfterFlush(true);
  }
}

void ClientConnection::OnFramingError(const http::Error& error) {
  const auto kind = error.status == 413 || error.status == 414 || error.status == 431
                        ? loop::ConnectionError::kTooLarge
                        : loop::ConnectionError::kBadFraming;
  loop_.metrics.connection_errors[static_cast<size_t>(kind)].Add();
  if (phase_ == Phase::kDiscard) {
    CloseAfterFlush(true);
    return;
  }
  if (phase_ == Phase::kIdle) {
    exchange_ = loop_.TakeExchange();
    phase_ = Phase::kBusy;
    begun_ = model::Endpoint::kOther;
    loop_.metrics.Begin(begun_);
  }
  Step([&](auto& e) { e.RequestError(error.status, error.reason, error.text, loop_.outbox); });
  Drain();
  if (phase_ == Phase::kBusy || phase_ == Phase::kIdle || phase_ == Phase::kDiscard) {
    Cut();  // after a framing error no byte may be read as a request
  }
}

void ClientConnection::DrainIfLong() {
  const Outbox& out = loop_.outbox;
  if (out.upstream.count() >= kPiecesBeforeDrain || out.client.count() >= kPiecesBeforeDrain ||
      out.finished || out.hand_over || out.close_upstream || out.parking != 0) {
    Drain();
  }
}

void ClientConnection::OnWireEof() {
  loop_.Refresh();
  if (phase_ == Phase::kBusy) {
    // A client that has sent FIN counts as gone. Its request must not cost money for nobody.
    wire_.Close();
    Step([&](auto& e) { e.ClientClosed(loop_.outbox); });
    Drain();
  } else if (phase_ != Phase::kFlushing) {
    Close();
  }
}

void ClientConnection::OnWireFailed(UpstreamFailure failure, std::string_view detail) {
  (void)detail;
  loop_.Refresh();
  const auto kind =
      failure == UpstreamFailure::kTls ? loop::ConnectionError::kTls : loop::ConnectionError::kReset;
  // A peer's probe closes its connection as soon as its own side of the handshake has ended.
  const bool may_be_probe = from_peer_ && phase_ == Phase::kIdle && kind == loop::ConnectionError::kReset;
  if (!may_be_probe) {
    loop_.metrics.connection_errors[static_cast<size_t>(kind)].Add();
  }
  if (phase_ == Phase::kBusy) {
    Step([&](auto& e) { e.ClientClosed(loop_.outbox); });
    Drain();
  } else {
    Close();
  }
}

void ClientConnection::OnWireDrained() {
  loop_.Refresh();
  client_blocked_ = false;
  if (phase_ == Phase::kBusy) {
    Step([&](auto& e) { e.ClientDrained(loop_.outbox); });
    Drain();
  } else if (phase_ == Phase::kIdle && !pipelined_.empty()) {
    AwaitRequest();
  }
}

void ClientConnection::OnWireFlushed() {
  if (phase_ == Phase::kFlushing) {
    loop_.Refresh();
    FlushDone();
  }
}

void ClientConnection::OnDeadline() {
  switch (phase_) {
    case Phase::kBusy:
      if (request_over_ && exchange_ != nullptr && exchange_->awaits_body() && !TakeTurn()) {
        return;
      }
      Step([&](auto& e) { e.Tick(loop_.outbox); });
      Drain();
      return;
    case Phase::kIdle:
      if (!pipelined_.empty() && !wire_.blocked()) {
        std::string bytes = std::exchange(pipelined_, {});
        bytes.reserve(bytes.size() + uv::kReadPadding);
        wire_.Resume();
        AwaitRequest();
        Process(bytes);
        return;
      }
      if (head_begun_ && !decoder_.idle()) {
        loop_.metrics.connection_errors[static_cast<size_t>(loop::ConnectionError::kHeaderTimeout)].Add();
        exchange_ = loop_.TakeExchange();
        phase_ = Phase::kBusy;
        begun_ = model::Endpoint::kOther;
        loop_.metrics.Begin(begun_);
        exchange_->RequestError(408, "request_timeout", "the request headers did not arrive in time",
                                loop_.outbox);
        Drain();
        return;
      }
      loop_.metrics.connection_errors[static_cast<size_t>(loop::ConnectionError::kIdleTimeout)].Add();
      wire_.queued_bytes() > 0 ? CloseAfterFlush(!pipelined_.empty()) : Close();
      return;
    case Phase::kDiscard:
      CloseAfterFlush(true);
      return;
    case Phase::kFlushing:
    case Phase::kLingering:
      Close();
      return;
    case Phase::kClosed:
      return;
  }
}

void ClientConnection::PolicyChanged() {
  if (phase_ == Phase::kBusy && admin_ == nullptr) {
    if (exchange_ != nullptr) {
      exchange_->PolicyChanged(loop_.context.snapshot, loop_.outbox);
    } else if (handler_ != nullptr) {
      handler_->PolicyChanged(loop_.outbox);
    } else {
      forward_->PolicyChanged(loop_.outbox);
    }
    Drain();
  }
}

void ClientConnection::CloseWhenDone(Duration idle) {
  close_when_done_ = true;
  last_idle_ = from_peer_ ? Duration() : idle;  // other nodes keep spare connections, which would delay every end
  if (phase_ == Phase::kIdle) {
    AwaitRequest();
  } else if (phase_ == Phase::kBusy) {
    Step([](auto& e) { e.CloseAfterResponse(); });
  }
}

void ClientConnection::EndSession() {
  if (phase_ != Phase::kBusy) {
    return;
  }

  // A Realtime conversation cannot continue on another connection, so only a shutdown ends it.
  if (begun_ == model::Endpoint::kRealtime && !close_when_done_) {
    return;
  }
  if (forward_ != nullptr) {
    forward_->EndSession(loop_.outbox);
    Drain();
  } else if (handler_ != nullptr) {
    handler_->CloseAfterResponse();
  }
}

void ClientConnection::Cut() {
  if (phase_ == Phase::kBusy) {
    wire_.Abort();
    Step([&](auto& e) { e.ClientClosed(loop_.outbox); });
    Drain();
  }
  Close();
}

}  // namespace aurora::server
