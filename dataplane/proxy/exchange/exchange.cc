// Passes each event to the stage that the phase names, and concludes what that stage returns.
#include "dataplane/proxy/exchange/exchange.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "dataplane/proxy/exchange/attempts/upstream_request.h"
#include "dataplane/proxy/exchange/native_route.h"
#include "dataplane/proxy/exchange/stages.h"
#include "dataplane/proxy/settlement/model_call.h"

namespace aurora::exchange {
namespace {

// Frees what the previous event lent to the driver.
State& Enter(State& s, const Outbox& out) {
  s.request.ReleaseIfDue(!out.upstream.empty());
  return s;
}

void Take(State& s, const Ended& ended, Outbox& out) {
  if (ended) {
    Conclude(s, *ended, out);
  }
}

bool IsRunning(const State& s) {
  return s.lane->phase != Phase::kIdle && s.lane->phase != Phase::kHandedOver && s.lane->phase != Phase::kFinished;
}

Instant TimeoutOf(const State& s) {
  return std::min(s.lane->phase == Phase::kRelay ? s.lane->attempt->relay.deadline() : s.lane->deadline,
                  s.total_deadline());
}

// The following bytes of the client are not needed, or cannot be trusted to be a request.
void StopReading(State& s) {
  s.request.End();
  s.client.CloseConnection();
}

Ended Resume(State& s, int status, std::string_view body, Outbox& out) {
  const State::Then then = std::move(s.wait->then);
  s.wait.reset();
  return then(status, body, out);
}

Ended OnTimeout(State& s, Outbox& out) {
  switch (s.lane->phase) {
    case Phase::kIdle:
    case Phase::kHandedOver:
    case Phase::kFinished:
      break;
    case Phase::kReadBody:
      StopReading(s);
      return admission::ClientError(408, "request_timeout", "The body did not arrive in time.");
    case Phase::kAwaitMemory:
      return Intake(s).ContinueBody(out);
    case Phase::kOffload:
    case Phase::kAsk:
    case Phase::kAwaitHub:
    case Phase::kReport:
    case Phase::kFetch:
    case Phase::kCalls:
    case Phase::kQueue:
      return Resume(s, 0, "", out);
    case Phase::kDial:
      return Delivery(s).Failed(AttemptFailure::kConnectTimeout);
    case Phase::kAwaitHead:
      return s.request.batch_file() != nullptr ? BatchUpload(s).OnTimeout(out)
                                               : Delivery(s).Failed(AttemptFailure::kFirstByteTimeout);
    case Phase::kPreview:
      return Delivery(s).OnPreviewTimeout(out);
    case Phase::kDiscard:
      return Delivery(s).OnEnd(false, out);
    case Phase::kBackoff:
      return s.context.now < s.total_deadline()
                 ? Dispatch(s).Start(out)
                 : Ending(EndReason::kRejected, s.attempts.ErrorOf(AttemptFailure::kFirstByteTimeout, ""),
                          AttemptFailure::kFirstByteTimeout);
    case Phase::kRelay:
      return Delivery(s).OnTimeout(out);
    case Phase::kSwallow:
      return EndReason::kClientGone;
  }
  return {};
}

}  // namespace

Exchange::Exchange(Context& context) : state_(std::make_unique<State>(context)) {
  static_assert(sizeof(State) <= 2688, "an idle stream must stay within its memory budget");
}

Exchange::~Exchange() = default;

void Exchange::RequestHead(const http::Head& head, Outbox& out) {
  Take(*state_, Intake(*state_).OnHead(head, out), out);
}

void Exchange::RequestBody(std::string_view bytes, Outbox& out) {
  Take(*state_, Intake(Enter(*state_, out)).OnBody(bytes, out), out);
}

void Exchange::RequestEnd(Outbox& out) {
  Take(*state_, Intake(Enter(*state_, out)).OnEnd(out), out);
}

std::span<char> Exchange::BodyRoom(uint64_t left) {
  return state_->lane->phase == Phase::kReadBody ? state_->request.Room(left) : std::span<char>();
}

void Exchange::RequestError(int status, std::string_view code, std::string_view message, Outbox& out) {
  State& s = *state_;
  if (s.lane->phase == Phase::kIdle) {
    s.settlement.Begin();
  }
  if (s.lane->phase != Phase::kFinished) {
    StopReading(s);
    Conclude(s, {s.client.begun() ? EndReason::kClientGone : EndReason::kRejected, {{status, code, message, ""}}}, out);
  }
}

model::Findings Exchange::Findings() const {
  model::UsageRecord unmetered;  // No filter logs a text for it.
  unmetered.findings = record().findings;
  state_->filters.Settle(unmetered, false);
  return unmetered.findings;
}

void Exchange::ClientClosed(Outbox& out) {
  if (State& s = Enter(*state_, out); s.lane->phase != Phase::kFinished && s.lane->phase != Phase::kIdle) {
    const bool close = out.close_client;
    Conclude(s, EndReason::kClientGone, out);
    out.close_client = close;  // there is no connection left to close
  }
}

void Exchange::UpstreamReady(bool reused, Outbox& out) {
  Take(*state_, Dispatch(*state_).OnReady(reused, out), out);
}

void Exchange::WriteRefused(Outbox& out) {
  Take(*state_, Dispatch(*state_).OnWriteRefused(out), out);
}

void Exchange::AllowDetour() {
  state_->may_detour = true;
}

void Exchange::AllowOffload() {
  state_->may_offload = true;
}

void Exchange::NoteDetoured() {
  state_->record().rescue = model::Rescue::kNode;
}

void Exchange::DetoursChanged(Outbox& out) {
  if (state_->may_detour) {
    Detour(Enter(*state_, out)).OnNewTable(out);
  }
}

void Exchange::UpstreamFailed(UpstreamFailure failure, std::string_view detail, Outbox& out) {
  Take(*state_, Delivery(Enter(*state_, out)).OnFailure(failure, detail, out), out);
}

void Exchange::ResponseHead(const http::Head& head, Outbox& out) {
  if (Lane& lane = *state_->lane; TakesNativeRoute(lane)) [[unlikely]] {
    Take(*state_, Delivery(Enter(*state_, out)).OnHead(NativeRoute::DecodeHead(lane, head), out), out);
    return;
  }
  Take(*state_, Delivery(Enter(*state_, out)).OnHead(head, out), out);
}

void Exchange::ResponseBody(std::string_view bytes, Outbox& out) {
  if (Lane& lane = *state_->lane; TakesNativeRoute(lane)) [[unlikely]] {
    bytes = NativeRoute(*state_).DecodeBody(lane, bytes);
  }
  Take(*state_, Delivery(Enter(*state_, out)).OnBody(bytes, out), out);
}

void Exchange::ResponseEnd(bool reusable, Outbox& out) {
  Take(*state_, Delivery(Enter(*state_, out)).OnEnd(reusable, out), out);
}

void Exchange::ParkedHead(const http::Head& head, Outbox& out) {
  if (Lane& lane = state_->first_lane; TakesNativeRoute(lane)) {
    Take(*state_, Hedging(Enter(*state_, out)).OnHead(NativeRoute::DecodeHead(lane, head), out), out);
    return;
  }
  Take(*state_, Hedging(Enter(*state_, out)).OnHead(head, out), out);
}

void Exchange::ParkedBody(std::string_view bytes, Outbox& out) {
  if (Lane& lane = state_->first_lane; TakesNativeRoute(lane)) {
    bytes = NativeRoute(*state_).DecodeBody(lane, bytes);
  }
  Take(*state_, Hedging(Enter(*state_, out)).OnBody(bytes, out), out);
}

void Exchange::ParkedEnd(Outbox& out) {
  Hedging(Enter(*state_, out)).EndParked(AttemptFailure::kReset, out);
}

std::string_view Exchange::server_address() const {
  const pool::Lease* const lease = state_->attempts.latest().server.get();
  return lease == nullptr ? std::string_view() : lease->server()->address();
}

std::string Exchange::service_host() const {
  const std::optional<Attempt>& attempt = state_->lane->attempt;
  return attempt.has_value() ? ServiceHostOf(*state_->attempts.provider(), attempt->translation.get()) : "";
}

void Exchange::SetUpstreamBlocked(bool blocked, Outbox& out) {
  if (State& s = *state_; s.request.batch_file() != nullptr) {
    Take(s, BatchUpload(s).SetBlocked(blocked, out), out);
  }
}

void Exchange::Replied(int status, std::string_view body, Outbox& out) {
  State& s = Enter(*state_, out);
  if (s.wait != nullptr) {
    Take(s, Resume(s, status, body, out), out);
  } else if (s.lane->phase == Phase::kRelay && s.lane->attempt->relay.filters().waiting()) {
    Take(s, Delivery(s).OnRelayed(s.lane->attempt->relay.OnReply(status, body, out), out), out);
  }
}

void Exchange::SetClientBlocked(bool blocked, Outbox& out) {
  state_->client.set_blocked(blocked);
  if (state_->lane->phase == Phase::kRelay) {
    state_->lane->attempt->relay.Pace(out);
  }
}

void Exchange::Tick(Outbox& out) {
  State& s = Enter(*state_, out);
  if (IsRunning(s) && s.context.now >= TimeoutOf(s)) {
    Take(s, OnTimeout(s, out), out);
  } else if (IsRunning(s) && s.hedge != nullptr && s.context.now >= s.hedge->due) {
    Take(s, Hedging(s).Begin(out), out);
  } else if (IsRunning(s) && s.context.now >= s.client.keepalive_at()) {
    s.client.KeepAlive(s.lane->phase != Phase::kRelay || s.lane->attempt->relay.between_events(), out);
  }
}

Instant Exchange::NextDeadline() const {
  const State& s = *state_;
  if (!IsRunning(s)) {
    return Instant::Never();
  }
  const Instant next = std::min(TimeoutOf(s), s.client.keepalive_at());
  return s.hedge == nullptr ? next : std::min(next, s.hedge->due);
}

void Exchange::PolicyChanged(const std::shared_ptr<const model::Snapshot>& latest, Outbox& out) {
  State& s = *state_;
  if (latest == nullptr || !s.admission.authenticated() || s.lane->phase == Phase::kFinished ||
      s.lane->phase == Phase::kSwallow || !s.context.options.revoke_running_streams) {
    return;
  }
  const model::Provider* const provider = s.attempts.provider();
  const policy::Target target{provider == nullptr ? std::string_view() : provider->name, s.record().model.view(),
                              s.request.model()};
  if (s.races() && latest->catalog != nullptr) {  // the parked attempt may still win
    const Attempts::Latest& parked = s.first_lane.latest;
    const policy::Target other{parked.provider->name, s.hedge->model, s.request.model()};
    if (const Rejected rejected = s.admission.Recheck(*latest, &other)) {
      Conclude(s, *rejected, out);
      return;
    }
  }
  Take(s, s.admission.Recheck(*latest, provider == nullptr ? nullptr : &target), out);
}

void Exchange::ShutDown(Outbox& out) {
  if (State& s = Enter(*state_, out); IsRunning(s)) {
    StopReading(s);
    Conclude(s, kShuttingDown, out);
  }
}

void Exchange::CloseAfterResponse() { state_->client.Drain(); }
std::string_view Exchange::held_body() const {
  const State::Workflows* const kept = state_->workflows.get();
  return kept == nullptr ? state_->request.body() : kept->original();
}
bool Exchange::inflated() const { return state_->request.compressed(); }
const model::SecretHash& Exchange::key_hash() const { return state_->admission.key_hash(); }
model::Dialect Exchange::dialect() const { return state_->client.dialect(); }
memory::BodyLease& Exchange::lease() { return state_->lease; }
memory::Owner Exchange::owner() const { return state_->admission.owner(); }
model::UsageRecord Exchange::ChargeCall(const steps::Call& call, std::string_view response) {
  State& s = *state_;
  return settlement::ChargeModelCall({s.context, s.admission, s.record(), s.budgets()}, call, response);
}
bool Exchange::awaits_body() const {
  return state_->lane->phase == Phase::kReadBody || state_->lane->phase == Phase::kAwaitMemory;
}
bool Exchange::finished() const {
  return state_->lane->phase == Phase::kFinished;
}
const model::UsageRecord& Exchange::record() const { return state_->record(); }
const routing::Route& Exchange::route() const { return state_->attempts.route(); }

bool Exchange::reads_in_bulk() const {
  constexpr uint64_t kBulkBytes = uint64_t{256} << 10;
  const State& s = *state_;
  return s.lane->phase == Phase::kSwallow ||
         (s.lane->phase == Phase::kReadBody && s.request.expected_bytes() > kBulkBytes);
}

Exchange::Running Exchange::running() const {
  const State& s = *state_;
  return {s.lane->phase, s.client.framing(), s.request.age(), static_cast<uint32_t>(s.attempts.count())};
}

void Exchange::Reset() {
  Context& context = state_->context;
  std::destroy_at(state_.get());
  std::construct_at(state_.get(), context);
}

}  // namespace aurora::exchange
