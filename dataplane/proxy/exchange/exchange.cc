#include "dataplane/proxy/exchange/exchange.h"

#include <memory>

#include "dataplane/proxy/admission/body_memory.h"
#include "dataplane/proxy/exchange/coordinator.h"

namespace aurora::exchange {

Exchange::Exchange(Context& context) : coordinator_(std::make_unique<Coordinator>(context)) {
  static_assert(sizeof(Coordinator) <= 2304, "an idle stream must stay within its memory budget");
}

Exchange::~Exchange() = default;

void Exchange::RequestHead(const http::Head& head, Outbox& out) { coordinator_->OnRequestHead(head, out); }

void Exchange::RequestBody(std::string_view bytes, Outbox& out) { coordinator_->Enter(out).OnRequestBody(bytes, out); }

void Exchange::RequestEnd(Outbox& out) { coordinator_->Enter(out).OnRequestEnd(out); }

std::span<char> Exchange::BodyRoom(uint64_t left) {
  return coordinator_->phase_ == Phase::kReadBody ? coordinator_->request_.Room(left) : std::span<char>();
}

void Exchange::RequestError(int status, std::string_view code, std::string_view message, Outbox& out) {
  coordinator_->OnRequestError({status, code, message, ""}, out);
}

void Exchange::ClientClosed(Outbox& out) { coordinator_->Enter(out).OnClientClosed(out); }

void Exchange::UpstreamReady(bool reused, Outbox& out) { coordinator_->OnUpstreamReady(reused, out); }

void Exchange::WriteRefused(Outbox& out) { coordinator_->OnWriteRefused(out); }

std::string_view Exchange::held_body() const { return coordinator_->request_.body(); }
bool Exchange::inflated() const { return coordinator_->request_.compressed(); }
const model::SecretHash& Exchange::key_hash() const { return coordinator_->admission_.key_hash(); }
model::Dialect Exchange::dialect() const { return coordinator_->client_.dialect(); }
memory::BodyLease& Exchange::lease() { return coordinator_->lease_; }
uint32_t Exchange::key_share() const {
  return coordinator_->admission_.authenticated() ? admission::ShareOf(key_hash()) : 0;
}
bool Exchange::reads_in_bulk() const {
  constexpr uint64_t kBulkBytes = uint64_t{256} << 10;
  const Coordinator& c = *coordinator_;
  return c.phase_ == Phase::kSwallow || (c.phase_ == Phase::kReadBody && c.request_.expected_bytes() > kBulkBytes);
}
bool Exchange::awaits_reply() const {
  const Coordinator& c = *coordinator_;
  return c.phase_ == Phase::kOffload || c.phase_ == Phase::kAwaitHub || c.phase_ == Phase::kReport ||
         c.filters_.waiting();
}
bool Exchange::awaits_body() const {
  return coordinator_->phase_ == Phase::kReadBody || coordinator_->phase_ == Phase::kAwaitMemory;
}

void Exchange::UpstreamFailed(UpstreamFailure failure, std::string_view detail, Outbox& out) {
  coordinator_->Enter(out).OnUpstreamFailed(failure, detail, out);
}

void Exchange::ResponseHead(const http::Head& head, Outbox& out) { coordinator_->Enter(out).OnResponseHead(head, out); }

void Exchange::ResponseBody(std::string_view bytes, Outbox& out) {
  coordinator_->Enter(out).OnResponseBody(bytes, out);
}

void Exchange::ResponseEnd(bool reusable, Outbox& out) { coordinator_->Enter(out).OnResponseEnd(reusable, out); }

void Exchange::Replied(int status, std::string_view body, Outbox& out) {
  coordinator_->Enter(out).OnReplied(status, body, out);
}

void Exchange::CallsDone(Outbox& out) { coordinator_->Enter(out).OnCallsDone(out); }

void Exchange::ClientBlocked(Outbox& out) {
  if (coordinator_->phase_ == Phase::kRelay) {
    coordinator_->relay_.OnClientBlocked(out);
  }
}

void Exchange::ClientDrained(Outbox& out) {
  if (coordinator_->phase_ == Phase::kRelay) {
    coordinator_->relay_.OnClientDrained(out);
  }
}

// The whole request is already in a buffer when it is written, so there is no source to pause.
void Exchange::UpstreamBlocked(Outbox&) {}
void Exchange::UpstreamDrained(Outbox&) {}

void Exchange::Tick(Outbox& out) { coordinator_->Enter(out).OnTick(out); }

Instant Exchange::NextDeadline() const { return coordinator_->NextDeadline(); }

void Exchange::PolicyChanged(const std::shared_ptr<const model::Snapshot>& latest, Outbox& out) {
  if (latest != nullptr) {
    coordinator_->OnPolicyChanged(*latest, out);
  }
}

void Exchange::CloseAfterResponse() { coordinator_->client_.Drain(); }

void Exchange::ShutDown(Outbox& out) { coordinator_->Enter(out).OnShutDown(out); }

Exchange::Running Exchange::running() const {
  const Coordinator& c = *coordinator_;
  return {c.phase_, c.client_.framing(), c.request_.age(), static_cast<uint32_t>(c.attempts_.count())};
}

bool Exchange::finished() const { return coordinator_->phase_ == Phase::kFinished; }

const model::UsageRecord& Exchange::record() const { return coordinator_->record(); }

void Exchange::Reset() {
  Context& context = coordinator_->context_;
  std::destroy_at(coordinator_.get());
  std::construct_at(coordinator_.get(), context);
}

}  // namespace aurora::exchange
