// The life of a request. Each event goes to the stage that waits for it. That stage returns the point that the request
// has reached, and Pipeline::Follow names the stage that continues from there, until one has to wait again.
// The driver (ClientConnection in dataplane/server/downstream) decides nothing about a request. It decodes the bytes of
// both connections into these events. After the events of one read it carries out the Outbox: it connects and writes.
// Once the Outbox says `finished`, it puts Exchange::record into the ring of the thread that writes the usage rows.
// Source: docs/internals/request-path.md.
// Always: this is the only file that includes a stage or calls one, which tools/lint checks.
#include "dataplane/proxy/exchange/exchange.h"

#include <algorithm>
#include <array>
#include <memory>
#include <type_traits>

#include "dataplane/http/headers/google_paths.h"
#include "dataplane/proxy/exchange/attempts/native_route.h"
#include "dataplane/proxy/exchange/stages/account/account_choice.h"
#include "dataplane/proxy/exchange/stages/account/account_operation.h"
#include "dataplane/proxy/exchange/stages/account/batch_upload.h"
#include "dataplane/proxy/exchange/stages/cache_search.h"
#include "dataplane/proxy/exchange/stages/conclusion.h"
#include "dataplane/proxy/exchange/stages/delivery.h"
#include "dataplane/proxy/exchange/stages/dispatch.h"
#include "dataplane/proxy/exchange/stages/hedging.h"
#include "dataplane/proxy/exchange/stages/intake.h"
#include "dataplane/proxy/exchange/stages/model_call/cloud_mode.h"
#include "dataplane/proxy/exchange/stages/model_call/model_call.h"
#include "dataplane/proxy/exchange/stages/queue.h"
#include "dataplane/proxy/exchange/stages/self_service/self_service.h"
#include "dataplane/proxy/exchange/stages/split_calls.h"
#include "dataplane/proxy/exchange/stages/stored_objects.h"
#include "dataplane/proxy/exchange/stages/translate.h"
#include "dataplane/proxy/exchange/stages/workflow.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/proxy/settlement/guardrail_call.h"

namespace aurora::exchange {

// It owns the state of one request. A stage is made for one step, and gets only the parts that it works on.
struct Pipeline {
  explicit Pipeline(Context& context) : client(context), routing(context, upstream.first_lane.latest) {}

  // Goes on from `next` until the request waits for another event.
  void Run(const Next& next, Outbox& out) {
    if (!next.waits()) {
      Continue(next, out);
    }
  }
  void Continue(const Next& first, Outbox& out);
  Next Follow(const Next& next, Outbox& out);
  Next BeginKind(const Next::ClientHead& request, Outbox& out);

  // Is called before an event. It frees the request if the previous event has only lent it to the driver.
  Pipeline& Enter(const Outbox& out) {
    client.request.ReleaseIfDue(/*lent=*/!out.upstream.empty());
    return *this;
  }
  // Continues the stage that has asked a question.
  void Resume(int status, std::string_view body, Outbox& out);
  Instant Timeout() const;
  void OnTimeout(Outbox& out);
  // The following bytes of the client are not needed, or cannot be trusted to be a request.
  void StopReading();

  Intake intake() { return {client, waiting}; }
  SelfService self_service() { return {client, waiting}; }
  CloudMode cloud_mode() { return {client, routing, waiting}; }
  ModelCall model_call() { return {client, routing}; }
  BatchUpload batch_upload() { return {client, routing, waiting}; }
  AccountChoice account_choice() { return {client, routing, waiting}; }
  AccountOperation account_operation() { return {client, routing}; }
  StoredObjects stored_objects() { return {client, routing, waiting}; }
  Workflow workflow() { return {client, routing, waiting, workflow_position}; }
  CacheSearch cache_search() { return {client, routing, waiting}; }
  Dispatch dispatch() { return {client, routing, upstream, waiting}; }
  Queue queue() { return {client, routing, upstream, waiting}; }
  Translate translate() { return {client, routing, upstream, waiting}; }
  SplitCalls split_calls() { return {client, routing, upstream, waiting}; }
  Hedging hedging() { return {client, routing, upstream, waiting}; }
  Delivery delivery() { return {client, routing, upstream, waiting, discarding}; }
  Conclusion conclusion() { return {client, routing, upstream, waiting}; }

  // Stages share these four. The destructor of each uses only those above it.
  ClientSide client;
  Routing routing;
  Upstream upstream;
  [[no_unique_address]] Waiting waiting;

  // Each of these belongs to one stage.
  Workflow::Position workflow_position = Workflow::Position::kNotBegun;
  Delivery::Discarding discarding;
};

// A request whose headers are valid HTTP begins in Intake::OnHead. An ordinary call of a model then passes the five
// stages with a number. The steps marked "if" pass it on unchanged, unless it has what they name. A stage that has a
// response, a rejection or a failure returns kEnded, and one that needs another event returns kWait.
[[gnu::always_inline]] inline Next Pipeline::Follow(const Next& next, Outbox& out) {
  const bool calls_model = client.request.kind() == RequestKind::kModelCall;
  // clang-format off
  switch (next.point()) {
    // The body is received by Intake::OnBody and Intake::OnEnd, and brought into the form that the rules read.
    case Next::kHeadChecked:   return BeginKind(next.request(), out);                      // 1
    case Next::kBodyExpected:  return intake().BeginBody(next.request(), out);
    case Next::kBodyChanged:   return intake().ContinueBody(out);
    case Next::kBodyReceived:  return calls_model ? cloud_mode().UnwrapIfWrapped(out)      // if in a cloud's form
                                                  : account_choice().Choose(out);
    case Next::kBodyPlain:     return intake().PrepareScan(Next::kScannable, out);         // if above 1 MiB

    // Route and Reroute call admission::Admit, which checks the key's rules and returns the targets in order.
    case Next::kScannable:     return calls_model ? model_call().Route(out)                // 2
                                                  : account_operation().Route(out);
    case Next::kRouted:        return stored_objects().Check(out);                         // if it names stored objects
    case Next::kBodyReplaced:  return intake().PrepareScan(Next::kRescannable, out);
    case Next::kRescannable:   return calls_model ? model_call().Reroute() : account_operation().Reroute();

    // The filters see the request, and the cache may have its response.
    case Next::kAdmitted:      return workflow().Run(out);                                 // if filtered or cached
    case Next::kCacheable:     return cache_search().Search(out);

    // The limits are reserved, and an attempt begins. Dispatch::OnConnected writes the request.
    case Next::kAttemptDue:    return dispatch().Start(out);                               // 3
    case Next::kCacheHit:      return cache_search().Respond(out);
    case Next::kOtherWorkflow: return workflow().Switch();
    case Next::kQuotaFull:     return queue().Enter(out);
    case Next::kTranslatable:  return translate().Run(out);                                // if the target needs that
    case Next::kSendable:      return dispatch().Send(out);                                // 3
    case Next::kSplit:         return split_calls().Run(out);
    case Next::kHeadWritten:   return batch_upload().BeginSending(out);

    // The response goes from its connection to Delivery::OnHead, OnBody and OnEnd.        // 4
    // These three have it from elsewhere.
    case Next::kCallsJoined:   return delivery().OnResponse(next.response(), out);
    case Next::kResumedAtHead: return delivery().OnHead(*next.response().head, out);
    case Next::kResumedAtBody: return delivery().EndPreview(llm::FailureClass::kNone, out);

    // The request goes on over another connection, in another attempt or on another node, or it ends.
    case Next::kRedial:        return dispatch().Dial(out);
    case Next::kRetry:         return dispatch().Retry(next.delay(), out);
    case Next::kLeaving:       return conclusion().HandOver(out);
    case Next::kEnded:         return conclusion().Conclude(next.ending(), out);           // 5
    case Next::kWait:          break;
  }
  // clang-format on
  return Next::kWait;
}

inline Next Pipeline::BeginKind(const Next::ClientHead& request, Outbox& out) {
  switch (client.request.kind()) {
    case RequestKind::kModelCall:
      break;
    case RequestKind::kAccountOperation:
      return batch_upload().Plan(request);
    case RequestKind::kSelfService:
      return self_service().Serve(request, out);
  }
  return intake().BeginBody(request, out);
}

void Pipeline::Continue(const Next& first, Outbox& out) {
  // A stage may read the previous result while it makes its own, so the results take turns in two places. Assigning
  // each to one variable would copy it.
  static_assert(std::is_trivially_destructible_v<Next>);
  std::array<Next, 2> results = {Next::kWait, Next::kWait};
  const Next* next = &first;
  for (size_t turn = 0; !next->waits(); turn ^= 1U) {
    next = new (&results[turn]) Next(Follow(*next, out));
  }
}

void Pipeline::Resume(int status, std::string_view body, Outbox& out) {
  // What the stage returns may refer to its job, which lives as long as `then`.
  const Waiting::Then then = waiting.TakeContinuation();
  Run(then(status, body, out), out);
  client.context().tools->scanned = nullptr;
}

Instant Pipeline::Timeout() const {
  const Instant own = waiting.in(Phase::kRelay) ? upstream.lane->attempt->relay.deadline() : waiting.deadline();
  return std::min(own, upstream.TotalDeadline(routing.attempts));
}

void Pipeline::OnTimeout(Outbox& out) {
  switch (waiting.phase()) {
    case Phase::kIdle:
    case Phase::kHandedOver:
    case Phase::kFinished:
      return;
    case Phase::kReadBody:
      StopReading();
      return Run(BodyTimedOut(), out);
    case Phase::kAwaitMemory:
      return Run(intake().ContinueBody(out), out);
    case Phase::kQuestion:
      return Resume(/*status=*/0, "", out);
    case Phase::kBackoff:
      return Run(dispatch().OnBackoffOver(), out);
    case Phase::kAwaitHead:
      return Run(client.request.streams_body() ? batch_upload().OnTimeout(out) : delivery().OnTimeout(out), out);
    case Phase::kDial:
    case Phase::kPreview:
    case Phase::kDiscard:
    case Phase::kRelay:
      return Run(delivery().OnTimeout(out), out);
    case Phase::kSwallow:
      return Run(EndReason::kClientGone, out);
  }
}

void Pipeline::StopReading() {
  client.request.End();
  client.response.CloseConnection();
}

Exchange::Exchange(Context& context) : pipeline_(std::make_unique<Pipeline>(context)) {
  static_assert(sizeof(Pipeline) <= 2728, "an idle stream must stay within its memory budget");
}

Exchange::~Exchange() = default;

void Exchange::Reset() {
  Context& context = pipeline_->client.context();
  std::destroy_at(pipeline_.get());
  std::construct_at(pipeline_.get(), context);
}

// The events of the client.

void Exchange::RequestHead(const http::Head& head, Outbox& out) {
  if (Pipeline& p = *pipeline_; p.waiting.in(Phase::kIdle)) {
    const heads::Match match = heads::FindRoute(head, *p.client.context().arena);
    p.Run(p.intake().OnHead(head, match, out), out);
  }
}

void Exchange::RequestBody(std::string_view bytes, Outbox& out) {
  Pipeline& p = pipeline_->Enter(out);
  const bool streams = p.client.request.streams_body() && !p.waiting.in(Phase::kSwallow);
  p.Run(streams ? p.batch_upload().OnBody(bytes, out) : p.intake().OnBody(bytes, out), out);
}

void Exchange::RequestEnd(Outbox& out) {
  Pipeline& p = pipeline_->Enter(out);
  if (p.waiting.in(Phase::kIdle)) {
    return;
  }
  p.client.request.End();
  const bool streams = p.client.request.streams_body() && !p.waiting.in(Phase::kSwallow);
  p.Run(streams ? p.batch_upload().OnEnd(out) : p.intake().OnEnd(out), out);
}

void Exchange::RequestError(int status, std::string_view code, std::string_view message, Outbox& out) {
  Pipeline& p = *pipeline_;
  if (p.waiting.in(Phase::kFinished)) {
    return;
  }
  if (p.waiting.in(Phase::kIdle)) {
    p.client.settlement.Begin();
  }
  p.StopReading();
  const EndReason reason = p.client.response.begun() ? EndReason::kClientGone : EndReason::kRejected;
  p.Run(Ending(reason, {{status, code, message, ""}}), out);
}

void Exchange::ClientClosed(Outbox& out) {
  if (Pipeline& p = pipeline_->Enter(out); !p.waiting.in(Phase::kFinished) && !p.waiting.in(Phase::kIdle)) {
    const bool close = out.close_client;
    p.Run(EndReason::kClientGone, out);
    out.close_client = close;  // There is no connection left to close.
  }
}

void Exchange::SetClientBlocked(bool blocked, Outbox& out) {
  pipeline_->client.response.set_blocked(blocked);
  if (pipeline_->waiting.in(Phase::kRelay)) {
    pipeline_->upstream.lane->attempt->relay.Pace(out);
  }
}

// The events of the provider. On a native route, the stages read its response as that of the common protocol.

void Exchange::UpstreamReady(bool reused, Outbox& out) {
  pipeline_->Run(pipeline_->dispatch().OnConnected(reused, out), out);
}

void Exchange::WriteRefused(Outbox& out) {
  pipeline_->Run(pipeline_->dispatch().OnWriteRefused(out), out);
}

void Exchange::SetUpstreamBlocked(bool blocked, Outbox& out) {
  if (Pipeline& p = *pipeline_; p.client.request.streams_body()) {
    p.Run(p.batch_upload().SetBlocked(blocked, out), out);
  }
}

void Exchange::UpstreamFailed(UpstreamFailure failure, std::string_view detail, Outbox& out) {
  Pipeline& p = pipeline_->Enter(out);
  p.Run(p.delivery().OnFailure(failure, detail, out), out);
}

void Exchange::ResponseHead(const http::Head& head, Outbox& out) {
  Pipeline& p = pipeline_->Enter(out);
  if (p.upstream.takes_native_route()) [[unlikely]] {
    return p.Run(p.delivery().OnHead(NativeRoute::DecodeHead(*p.upstream.attempt(), head), out), out);
  }
  p.Run(p.delivery().OnHead(head, out), out);
}

void Exchange::ResponseBody(std::string_view bytes, Outbox& out) {
  Pipeline& p = pipeline_->Enter(out);
  p.Run(p.delivery().OnBody(bytes, out), out);
}

void Exchange::ResponseEnd(bool reusable, Outbox& out) {
  Pipeline& p = pipeline_->Enter(out);
  p.Run(p.delivery().OnEnd(reusable, out), out);
}

void Exchange::ParkedHead(const http::Head& head, Outbox& out) {
  Pipeline& p = pipeline_->Enter(out);
  if (Attempt& parked = *p.upstream.first_lane.attempt; parked.takes_native_route()) {
    return p.Run(p.hedging().OnHead(NativeRoute::DecodeHead(parked, head), out), out);
  }
  p.Run(p.hedging().OnHead(head, out), out);
}

void Exchange::ParkedBody(std::string_view bytes, Outbox& out) {
  Pipeline& p = pipeline_->Enter(out);
  p.Run(p.hedging().OnBody(bytes, out), out);
}

void Exchange::ParkedEnd(Outbox& out) {
  Pipeline& p = pipeline_->Enter(out);
  p.Run(p.hedging().OnEnd(out), out);
}

// The events of this node.

void Exchange::Replied(int status, std::string_view body, Outbox& out) {
  Pipeline& p = pipeline_->Enter(out);
  if (p.waiting.has_question()) {
    return p.Resume(status, body, out);
  }
  p.Run(p.delivery().OnFilterReply(status, body, out), out);
}

void Exchange::Tick(Outbox& out) {
  Pipeline& p = pipeline_->Enter(out);
  const Instant now = p.client.context().now;
  if (!p.waiting.running()) {
    return;
  }
  if (now >= p.Timeout()) {
    p.OnTimeout(out);
  } else if (now >= p.upstream.hedge_due()) {
    p.Run(p.hedging().Begin(out), out);
  } else if (now >= p.client.response.keepalive_at()) {
    const bool between_events = !p.waiting.in(Phase::kRelay) || p.upstream.attempt()->relay.between_events();
    p.client.response.KeepAlive(between_events, out);
  }
}

Instant Exchange::NextDeadline() const {
  const Pipeline& p = *pipeline_;
  if (!p.waiting.running()) {
    return Instant::Never();
  }
  return std::min(std::min(p.Timeout(), p.client.response.keepalive_at()), p.upstream.hedge_due());
}

void Exchange::DetoursChanged(Outbox& out) {
  if (!pipeline_->routing.may_detour) {
    return;
  }
  Pipeline& p = pipeline_->Enter(out);
  p.Run(p.waiting.in(Phase::kDial) ? p.dispatch().OnNewDetours(out) : p.workflow().OnNewDetours(out), out);
}

void Exchange::PolicyChanged(const std::shared_ptr<const model::Snapshot>& latest, Outbox& out) {
  Pipeline& p = *pipeline_;
  const bool has_responded = p.waiting.in(Phase::kFinished) || p.waiting.in(Phase::kSwallow);
  if (latest != nullptr && !has_responded && p.client.context().options.revoke_running_streams) {
    p.Run(p.conclusion().Recheck(*latest), out);
  }
}

void Exchange::ShutDown(Outbox& out) {
  if (Pipeline& p = pipeline_->Enter(out); p.waiting.running()) {
    p.StopReading();
    p.Run(kShuttingDown, out);
  }
}

// What the driver sets and reads between events.

void Exchange::AllowDetour() { pipeline_->routing.may_detour = true; }
void Exchange::AllowOffload() { pipeline_->routing.may_offload = true; }
void Exchange::NoteDetoured() { pipeline_->client.record().rescue = model::Rescue::kNode; }
void Exchange::CloseAfterResponse() { pipeline_->client.response.Drain(); }

bool Exchange::inflated() const { return pipeline_->client.request.compressed(); }
const model::SecretHash& Exchange::key_hash() const { return pipeline_->client.admission.key_hash(); }
model::Dialect Exchange::dialect() const { return pipeline_->client.response.dialect(); }
memory::BodyLease& Exchange::lease() { return pipeline_->client.lease; }
memory::Owner Exchange::owner() const { return pipeline_->client.admission.owner(); }
bool Exchange::finished() const { return pipeline_->waiting.in(Phase::kFinished); }
const model::UsageRecord& Exchange::record() const { return pipeline_->client.record(); }
const routing::Route& Exchange::route() const { return pipeline_->routing.attempts.route(); }

std::span<char> Exchange::BodyRoom(uint64_t left) {
  return pipeline_->waiting.in(Phase::kReadBody) ? pipeline_->client.request.Room(left) : std::span<char>();
}

bool Exchange::awaits_body() const {
  return pipeline_->waiting.in(Phase::kReadBody) || pipeline_->waiting.in(Phase::kAwaitMemory);
}

bool Exchange::reads_in_bulk() const {
  constexpr uint64_t kBulkBytes = uint64_t{256} << 10;
  const Pipeline& p = *pipeline_;
  return p.waiting.in(Phase::kSwallow) ||
         (p.waiting.in(Phase::kReadBody) && p.client.request.expected_bytes() > kBulkBytes);
}

std::string_view Exchange::held_body() const {
  const Restart& restart = pipeline_->routing.restart;
  return restart.has_copy() ? restart.received() : pipeline_->client.request.body();
}

std::string_view Exchange::server_address() const {
  return pipeline_->routing.attempts.server_address();
}

std::string Exchange::service_host() const {
  const Attempt* const attempt = pipeline_->upstream.attempt();
  return attempt == nullptr ? "" : ServiceHostOf(*pipeline_->routing.attempts.provider(), attempt->translation.get());
}

model::UsageRecord Exchange::ChargeCall(const steps::Call& call, std::string_view response) {
  ClientSide& client = pipeline_->client;
  const bool budgets = pipeline_->routing.budgets();
  return settlement::ChargeModelCall({client.context(), client.admission, client.record(), budgets}, call, response);
}

model::Findings Exchange::Findings() const {
  model::UsageRecord unmetered;  // No filter logs a text for it.
  unmetered.findings = record().findings;
  pipeline_->routing.filters.Settle(unmetered, /*responded=*/false);
  return unmetered.findings;
}

Exchange::Running Exchange::running() const {
  const Pipeline& p = *pipeline_;
  return {p.waiting.Name(), p.client.response.framing(), p.client.request.age(),
          static_cast<uint32_t>(p.routing.attempts.count())};
}

}  // namespace aurora::exchange
