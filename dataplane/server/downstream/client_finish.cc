// ClientConnection, the end of a request and of the connection.
#include <utility>

#include "dataplane/server/downstream/client_connection.h"
#include "dataplane/server/upstream/pool.h"

namespace aurora::server {

void ClientConnection::FinishExchange(bool close) {
  if (upstream_ != nullptr) {
    loop_.pool->Close(*std::exchange(upstream_, nullptr));
  }
  loop::Turns::Leave(*this);
  side_calls_.reset();
  if (admin_ != nullptr) {
    model::UsageRecord record;
    record.endpoint = model::Endpoint::kAdmin;
    record.status = static_cast<uint16_t>(admin_->status());
    loop_.metrics.Finish(begun_, method_, record);
    admin_.reset();
  } else if (forward_ != nullptr) {
    const model::UsageRecord& record = forward_->record();
    loop_.metrics.Finish(begun_, method_, record);  // the node that served the request has metered it
    if (record.status == 401 && !record.metered) {
      loop_.NoteRefused(wire_.PeerIp());
    }
    forward_.reset();
  } else if (handler_ != nullptr) {
    Report(handler_->record());
    ReleaseHandler();
  } else {
    Report(exchange_->record());
    ReleaseExchange();
  }
  if (!wire_.open()) {
    Close();
  } else if (close || websocket_) {  // a head that went out before the drain has promised to keep the connection
    phase_ = Phase::kDiscard;
    CloseAfterFlush(!request_over_ || !pipelined_.empty() || websocket_);
  } else if (request_over_) {
    NextRequest();
  } else {
    phase_ = Phase::kDiscard;
    discarded_ = 0;
    wire_.Resume();
    loop_.Arm(*this, loop_.context.now + loop_.options.head_timeout);
  }
}

inline void ClientConnection::Report(const model::UsageRecord& record) {
  loop_.metrics.Finish(begun_, method_, record);
  if (record.status == 401 && record.attempts == 0 && !from_peer_) [[unlikely]] {
    loop_.NoteRefused(wire_.PeerIp());
  }
  loop_.Record(record);
}

void ClientConnection::ReleaseHandler() {
  if (side_call_ != nullptr && side_call_->has_job()) {
    side_call_->CancelJob([borrowed = std::move(handler_)] {});
  }
  side_call_.reset();
  if (wire_.blocked()) {
    unsent_ = std::make_unique<memory::BodyLease>();
    unsent_->Open(loop_.context.bodies, handler_ == nullptr ? 0 : key_share());
    (void)unsent_->Resize(wire_.queued_bytes());
  }
  handler_.reset();
}

void ClientConnection::ReleaseExchange() {
  if (std::exchange(large_, false)) [[unlikely]] {
    loop_.ChargeStall([this] { return key_share(); });
  }
  if (side_call_ != nullptr && side_call_->has_job()) [[unlikely]] {
    // The job borrows from the exchange, whose memory also stays counted until then.
    side_call_->CancelJob(
        [&loop = loop_, used = std::move(exchange_)]() mutable { loop.GiveExchange(std::move(used)); });
    side_call_.reset();
    return;
  }
  side_call_.reset();
  if (wire_.blocked() && exchange_->lease().bytes() > 0) [[unlikely]] {
    unsent_ = std::make_unique<memory::BodyLease>();
    unsent_->MoveFrom(exchange_->lease());
    (void)unsent_->Resize(wire_.queued_bytes());
  }
  loop_.GiveExchange(std::move(exchange_));
}

void ClientConnection::NextRequest() {
  decoder_.Reset();
  request_over_ = false;
  phase_ = Phase::kIdle;
  head_begun_ = false;
  wire_.Resume();
  loop_.Arm(*this, loop_.context.now + (close_when_done_ ? last_idle_ : loop_.options.idle_timeout));
}

void ClientConnection::CloseAfterFlush(bool linger) {
  phase_ = Phase::kFlushing;
  linger_ = linger;
  if (wire_.queued_bytes() == 0) {
    FlushDone();
  } else {
    loop_.Arm(*this, loop_.context.now + loop_.options.flush_timeout);
  }
}

void ClientConnection::FlushDone() {
  wire_.Shutdown();
  if (!linger_) {
    Close();
    return;
  }
  phase_ = Phase::kLingering;
  wire_.Resume();
  loop_.Arm(*this, loop_.context.now + loop_.options.linger_timeout);
}

void ClientConnection::Close() {
  if (phase_ == Phase::kClosed) {
    return;
  }
  phase_ = Phase::kClosed;
  loop_.timers.Disarm(*this);
  wire_.Close();
  owner_.Gone(*this);
}

}  // namespace aurora::server
