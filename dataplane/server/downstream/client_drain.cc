// ClientConnection, the half that carries out the Outbox and receives events from the provider.
#include <utility>

#include "dataplane/server/downstream/client_connection.h"
#include "dataplane/server/upstream/pool.h"
#include "shared/base/check.h"

namespace aurora::server {

using exchange::Outbox;
using exchange::UpstreamFailure;

// Carries out the outbox until it stays empty.
void ClientConnection::Drain() {
  Outbox& out = loop_.outbox;
  bool dialled_first = false;
  for (bool again = true; again;) {
    if (loop_.context.gate != nullptr) [[unlikely]] {
      LookAtGate();
    }
    const bool hand_over = out.hand_over;
    const detours::Path* const detour = out.detour;
    const bool for_service = out.for_service;
    const model::Provider* dial = out.dial;
    std::shared_ptr<const steps::CallData> ask = std::move(out.ask);
    const bool fresh = out.fresh_connection;
    const bool finished = out.finished;
    const bool close = out.close_client;
    for (const model::UsageRecord& record : out.failed_attempts) {
      loop_.metrics.CountAttempt(record);
      loop_.Record(record, source_.client());
    }
    const Delivery delivery = Deliver();
    out.Clear();
    loop_.arena.Reset();
    if (finished) {
      FinishExchange(close || delivery.client_lost);
      return;
    }
    if (call_ != nullptr && call_->cancelled()) [[unlikely]] {
      call_.reset();
    }
    again = delivery.client_lost || delivery.upstream_lost || delivery.client_blocked ||
            delivery.upstream_blocked || dial != nullptr;
    if (delivery.client_lost) {
      wire_.Close();
      Step([&](auto& e) { e.ClientClosed(out); });
      continue;
    }
    if (hand_over) [[unlikely]] {
      HandOver(detour, for_service);
      again = true;
      continue;
    }
    if (delivery.upstream_lost) {
      loop_.pool->Close(*std::exchange(upstream_, nullptr));
      last_failure_ = static_cast<uint8_t>(UpstreamFailure::kReset);
      if (forward_ != nullptr) [[unlikely]] {
        forward_->WriteFailed(out);
        continue;
      }
      Step([&](auto& e) { e.UpstreamFailed(UpstreamFailure::kReset, "connection reset", out); });
      continue;
    }
    if (delivery.client_blocked) {
      Step([&](auto& e) { e.ClientBlocked(out); });
    }
    if (delivery.upstream_blocked) {
      Step([&](auto& e) { e.UpstreamBlocked(out); });
    }
    if (ask != nullptr && !ask->cancelled) [[unlikely]] {
      Ask(std::move(ask));
      again = true;
    }
    if (dial != nullptr) {
      dialled_first = dial_count_ == 0 && exchange_ != nullptr;
      Dial(*dial, fresh);
    }
  }
  if (dialled_first) {
    loop_.metrics.overhead.Observe((uv::Loop::Now() - loop_.context.now).seconds());
  }
  Instant deadline;
  Step([&](auto& e) { deadline = e.NextDeadline(); });
  if (large_ && exchange_ != nullptr) [[unlikely]] {
    loop_.ChargeStall([this] { return caller(); });
  }
  loop_.Arm(*this, awaits_turn() && request_over_ ? Instant::Never() : deadline);  // the body is not late
}

void ClientConnection::Park(uint8_t parking) {
  if ((parking & Outbox::kPark) != 0) {
    parked_ = std::make_unique<ParkedUpstream>(*std::exchange(upstream_, nullptr), *exchange_, loop_.outbox,
                                               [this] { Drain(); });
  }
  if (parking == Outbox::kPark) {
    return;
  }
  upstream::UpstreamConnection* loser = parked_->Take();
  loop_.loop.Retire(std::move(parked_));
  if ((parking & Outbox::kResume) != 0) {
    std::swap(upstream_, loser);
    upstream_->HandTo(*this);
  }
  if (loser != nullptr) {
    loop_.pool->Close(*loser);
  }
}

ClientConnection::Delivery ClientConnection::Deliver() {
  Outbox& out = loop_.outbox;
  Delivery delivery;
  if (out.parking != 0) [[unlikely]] {
    Park(out.parking);
  }
  if (upstream_ != nullptr && (out.release_upstream || out.close_upstream)) {
    upstream::UpstreamConnection& done = *std::exchange(upstream_, nullptr);
    upstream_blocked_ = false;
    out.close_upstream ? loop_.pool->Close(done) : loop_.pool->Release(done);
  }
  if (!out.upstream.empty() && upstream_ != nullptr) {
    if (out.expect_no_body) {
      upstream_->ExpectNoBody();
    }
    delivery.upstream_lost = !upstream_->Write(out.upstream, out.lent.get());
  }
  if (!out.client.empty()) {
    delivery.client_lost = !wire_.Write(out.client.pieces(), out.lent.get());
  }
  // Thousands of clients that stop reading would exceed the budget even with one read's worth each.
  if (wire_.blocked() && !out.finished && wire_.charge().overdrawn()) [[unlikely]] {
    loop_.metrics.connection_errors[static_cast<size_t>(loop::ConnectionError::kOverLimit)].Add();
    wire_.Abort();
    delivery.client_lost = true;
  }
  if (out.reset_client) [[unlikely]] {
    wire_.Abort();
  }
  if (out.pause_client) {
    wire_.Pause();
  }
  if (out.resume_client && pipelined_.size() < kPipelinedMax) {
    wire_.Resume();
  }
  if (upstream_ != nullptr && out.pause_upstream) {
    upstream_->Pause();
  }
  if (upstream_ != nullptr && out.resume_upstream) {
    upstream_->Resume();
  }
  delivery.client_blocked = wire_.blocked() && !client_blocked_;
  delivery.upstream_blocked = upstream_ != nullptr && upstream_->blocked() && !upstream_blocked_;
  client_blocked_ = client_blocked_ || delivery.client_blocked;
  upstream_blocked_ = upstream_blocked_ || delivery.upstream_blocked;
  return delivery;
}

void ClientConnection::Dial(const model::Provider& provider, bool fresh) {
  AURORA_CHECK(upstream_ == nullptr);
  if (dial_count_ > 0 && exchange_ != nullptr) {
    loop_.pool->CountRetry(provider, last_failure_);
    if (dialled_ != &provider) {
      loop_.metrics.Fallback(*dialled_, provider, last_failure_);
    }
  }
  dialled_ = &provider;
  dial_count_ = dial_count_ < 255 ? static_cast<uint8_t>(dial_count_ + 1) : dial_count_;
  last_failure_ = loop::kFailures;
  upstream_blocked_ = false;
  bool reused = false;
  std::string problem;
  const std::string_view address = provider.pool && exchange_ != nullptr ? exchange_->server_address() : "";
  const bool is_cloud = provider.type == model::ProviderType::kVertex || provider.type == model::ProviderType::kBedrock;
  std::unique_ptr<model::Provider> service;
  if (is_cloud && exchange_ != nullptr) [[unlikely]] {
    service = upstream::ServiceAt(provider, exchange_->service_host());
  }
  upstream_ = loop_.pool->Take(service == nullptr ? provider : *service, fresh, *this, &reused, &problem, address);
  if (upstream_ == nullptr) {
    Step([&](auto& e) { e.UpstreamFailed(UpstreamFailure::kTls, problem, loop_.outbox); });
    return;
  }
  const memory::Owner owner = caller();  // the body may have named the person
  wire_.charge().PassTo(owner);
  upstream_->ChargeTo(owner);
  if (reused) {
    Step([&](auto& e) { e.UpstreamReady(true, loop_.outbox); });
  }
}

void ClientConnection::Ask(std::shared_ptr<const steps::CallData> call) {
  large_ = large_ || (call->job != nullptr && exchange_ != nullptr && exchange_->lease().bytes() > kLargeBytes);
  call_ = std::make_unique<RunningCall>(loop_, std::move(call), caller(), [this](int status, std::string_view body) {
    loop_.loop.Retire(std::move(call_));  // it is on the stack
    exchange_ != nullptr ? exchange_->Replied(status, body, loop_.outbox)
                         : handler_->Replied(status, body, loop_.outbox);
    if (!asking_) {
      Drain();
    }
  });
  call_->set_biller([this](const steps::Call& billed, std::string_view body) { ChargeCall(billed, body); });
  asking_ = true;
  call_->Start();
  asking_ = false;
}

void ClientConnection::ChargeCall(const steps::Call& call, std::string_view body) {
  if (exchange_ == nullptr && handler_ == nullptr) {
    return;
  }
  const model::UsageRecord record =
      exchange_ != nullptr ? exchange_->ChargeCall(call, body) : handler_->ChargeCall(call, body);
  if (record.cost_source != model::CostSource::kSelfHosted) {
    loop_.metrics.CountAttempt(record);
    loop_.Record(record, source_.client());
  }
}

void ClientConnection::OnUpstreamReady() {
  Step([&](auto& e) { e.UpstreamReady(false, loop_.outbox); });
  Drain();
}

void ClientConnection::OnUpstreamFailed(UpstreamFailure failure, std::string_view detail) {
  upstream_ = nullptr;
  last_failure_ = static_cast<uint8_t>(failure);
  Step([&](auto& e) { e.UpstreamFailed(failure, detail, loop_.outbox); });
  Drain();
}

void ClientConnection::OnUpstreamHead(const http::Head& head) {
  if (websocket_ && head.status == 101) [[unlikely]] {
    upstream_->Upgrade();
  }
  Step([&](auto& e) { e.ResponseHead(head, loop_.outbox); });
  DrainIfLong();  // a retry gives up the connection here
}

void ClientConnection::OnUpstreamBody(std::string_view bytes) {
  Step([&](auto& e) { e.ResponseBody(bytes, loop_.outbox); });
  DrainIfLong();
}

void ClientConnection::OnUpstreamEnd(bool reusable) {
  Step([&](auto& e) { e.ResponseEnd(reusable, loop_.outbox); });
}

void ClientConnection::OnUpstreamBatch() {
  Drain();
}

void ClientConnection::OnUpstreamDrained() {
  upstream_blocked_ = false;
  Step([&](auto& e) { e.UpstreamDrained(loop_.outbox); });
  Drain();
}

}  // namespace aurora::server
