// Exchange::State: the state machine itself. Private to dataplane/proxy/exchange; each phase is implemented in a file
// of its own. Thread: one loop. Bounds: at most 1.5 KiB, so that an idle stream needs no more than 4 KiB in total.
// Always: the record is settled exactly once, on entering kFinished. Nothing happens after that.
#pragma once

#include <initializer_list>
#include <span>
#include <string_view>

#include "dataplane/cache/use.h"
#include "dataplane/limits/admission/charges.h"
#include "dataplane/proxy/exchange/answer_state.h"
#include "dataplane/proxy/exchange/attempt_state.h"
#include "dataplane/proxy/exchange/exchange.h"
#include "dataplane/proxy/exchange/phase.h"
#include "dataplane/proxy/exchange/request_state.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/routing/health/health.h"
#include "dataplane/http/payload/echoes.h"
#include "dataplane/http/payload/errors.h"
#include "dataplane/base/memory/arena.h"
#include "dataplane/routing/auth/authenticate.h"
#include "dataplane/filter/step_list.h"
#include "dataplane/telemetry/tracing/trace.h"

namespace aurora::exchange {

// Every edit splits the body once more.
inline constexpr size_t kBodyPieces = 2 * steps::Edits::kMax + 1;

struct Exchange::State {
  explicit State(Context& c) : ctx(c) {}

  Context& ctx;
  Phase phase = Phase::kIdle;
  bool draining = false;
  Instant deadline = Instant::Never();  // of the current phase
  Instant total = Instant::Never();     // of all attempts together, from the first dial on
  RequestState request;
  AttemptState attempt;
  AnswerState answer;
  charges::Hold* hold = nullptr;  // what this request holds of the limits that cover it; null: nothing
  std::unique_ptr<cache::Use> cached;  // null: the response cache has no part in this request
  std::unique_ptr<telemetry::Trace> trace;  // null: the request is not traced
  steps::StepList steps;    // the policy's steps, then the exchange's own steps for the current attempt
  size_t policy_steps = 0;  // how many of `steps` come from the policy
  model::UsageRecord record;

  // request_phase.cc
  void OnHead(const http::Head& head, Outbox& out);
  void OnBody(std::string_view bytes, Outbox& out);
  void OnEnd(Outbox& out);
  void AddUser(std::string_view user);
  bool Admit(const http::Head& head, const heads::Match& match, Outbox& out);
  void SaveHead(const http::Head& head, const heads::Match& match);
  bool Inflate(Outbox& out);

  // route_phase.cc
  void RouteRequest(Outbox& out);
  void RouteModel(Outbox& out);
  uint64_t Conversation() const;
  bool ResolveModel(Outbox& out);
  void RoutePassthrough(Outbox& out);
  bool AdmitTo(uint32_t provider, std::string_view rest, Outbox& out);
  bool ScanForm(Outbox& out);
  bool KeepModel(std::string_view in_body, Outbox& out);
  bool ScanBody(Outbox& out);
  void AnswerRouteError(Outbox& out);

  // attempts/account_phase.cc
  void RouteAccount(Outbox& out);
  bool FindAccounts(bool any, Outbox& out);
  bool MayUseWithoutModel(uint32_t provider, Outbox& out);
  void PickAccount();
  bool FindNextAccount(int status);

  // limit_phase.cc
  bool TakeLimits(Outbox& out);
  bool ReportsUsage() const { return request.endpoint->metering == routes::Metering::kReported; }
  void TellLimits();
  void SettleRunning();
  void SettleLimits();
  // For a request that was not sent, or that another node will serve.
  void CancelLimits() {
    if (hold != nullptr) {
      ctx.charges->Cancel(std::exchange(hold, nullptr));
    }
  }

  // cache_phase.cc
  bool AskCache(Outbox& out);
  void AnswerFromCache(Outbox& out);
  void KeepAnswer();
  // The steps have let the request pass.
  void Proceed(Outbox& out) {
    if (ctx.cache == nullptr || AskCache(out)) [[likely]] {
      StartAttempt(out);
    }
  }

  // attempts/attempt_phase.cc
  void PickTarget();
  health::Target TargetOf(uint32_t candidate) const;
  bool OutcomeUnknown(AttemptFailure failure) const;
  void StartAttempt(Outbox& out);
  [[gnu::always_inline]] inline void BeginAttempt(Outbox& out);  // defined and used in attempts/attempt_phase.cc alone
  void ContinueAttempt(Outbox& out);
  void AttemptFailed(AttemptFailure failure, std::string_view detail, Outbox& out);
  bool MayRetry(AttemptFailure failure);
  void NoteEarlierFailures();
  bool PickNextTarget(AttemptFailure failure);
  void ScheduleRetry(Outbox& out);
  void AnswerFailure(AttemptFailure failure, std::string_view detail, Outbox& out);
  void ReportHealth(AttemptFailure failure);
  const model::Provider& ProviderOf(uint32_t candidate) const;
  Duration Backoff();

  // attempts/calls_phase.cc
  void FetchFiles(Outbox& out);
  void SendTexts(Outbox& out);
  void OnCallsDone(Outbox& out);
  void OnTexts(const steps::Calls& texts, Outbox& out);

  // attempts/translate_phase.cc
  bool Translate(Outbox& out);
  std::string_view DroppedLine();
  void BeginTranslated(const http::Head& head);
  void Decide(Outbox& out);
  void FailUndecided(AttemptFailure failure, const llm::ApiError& error, model::Outcome outcome, Outbox& out);
  void AnswerTranslated(std::string_view body, Outbox& out);

  // attempts/upstream_request.cc
  void WriteUpstream(Outbox& out);
  // Defined and used in attempts/upstream_request.cc alone.
  [[gnu::always_inline]] inline std::string_view Render(std::span<const std::string_view> pieces, size_t size,
                                                        bool join);
  std::string_view RenderText(std::string_view body);
  bool PassGate(Outbox& out);
  void GateClosed(Outbox& out);
  void AppendHeaders(http::Buffer& buffer) const;
  bool AsksForUsage() const;
  std::span<const std::string_view> BodyPieces(std::span<std::string_view, kBodyPieces> room, size_t& size);

  // answering/answer_phase.cc
  void OnResponseHead(const http::Head& head, Outbox& out);
  void OnResponseBody(std::string_view bytes, Outbox& out);
  void OnResponseEnd(bool reusable, Outbox& out);
  void OnUpstreamFailed(UpstreamFailure failure, std::string_view detail, Outbox& out);
  void Redirected(const http::Head& head, Outbox& out);
  void Commit(const http::Head& head, Outbox& out);
  void ReleaseRequest(const Outbox& out);
  bool MustUnpack(const http::Head& head);
  void UnpackBody(std::string_view bytes, Outbox& out);
  void ReadBody(std::string_view bytes, Outbox& out);
  void NoteError(std::string_view said);
  // The first error is the cause of later ones.
  void NoteFirstError(std::string_view text) {
    if (record.error.view().empty()) {
      record.error = text;
    }
  }
  llm::Sent SentNow() const;
  void OnBroken(std::string_view detail, model::Outcome outcome, Outbox& out);
  void CompleteAnswer(Outbox& out);
  void SendWithoutStreamOptions(Outbox& out);
  void EndAnswer(Outbox& out);
  void BreakAnswer(const llm::ApiError& error, Outbox& out);
  void Emit(std::string_view bytes, Outbox& out);
  void CollectUsage(std::string_view bytes);
  bool UnpackForUsage(const http::Head& head);
  void CollectPackedUsage(std::string_view bytes);

  // answering/refusal.cc
  bool AnswerAllowsRetry(const http::Head& head, AttemptFailure failure);
  Duration PauseOf(const http::Head& head, Duration fallback) const;

  // answering/early_answer.cc
  bool TakesComments() const;
  void KeepClientAlive(Outbox& out);
  void AnswerAsEvent(std::string_view body, Outbox& out);

  // answering/answer_events.cc
  void RelayEvents(std::string_view bytes, Outbox& out);
  void HoldPart(std::string_view part, Outbox& out);
  void EmitComments(Outbox& out);
  void MeterLongEvent(std::string_view part, bool last);
  bool FlushEvents(Outbox& out);

  // step_phase.cc
  void BeginSteps(Outbox& out);
  steps::Request ShownRequest() const;
  void ShowRequest(size_t from, Outbox& out);
  bool TakeRequest(size_t step, steps::Verdict verdict, const steps::Work& work, Outbox& out);
  bool ReplaceBody(std::string_view body, Outbox& out);
  steps::Verdict ShowEvent(std::string_view raw, int& step, steps::Work& work);
  bool TakeEvent(int step, steps::Verdict verdict, std::string_view shown, const steps::Work& work, Outbox& out);
  bool RunEvents(int step, std::string_view events, bool last, Outbox& out);
  bool RunStep(int step, std::string_view events, bool last, Outbox& out);
  void ShowAnswer(int step, std::string_view body, Outbox& out);
  bool TakeAnswer(int step, steps::Verdict verdict, const steps::Work& work, std::string_view& body, Outbox& out);
  void EmitEvents(std::string_view events, Outbox& out);
  void BlockStream(int step, const steps::Work& work, Outbox& out);
  void Ask(int step, const steps::Question* question, Outbox& out);
  void OnReplied(int status, std::string_view body, Outbox& out);
  void GoOnWithEvents(Outbox& out);
  bool asking() const { return answer.waiting != nullptr && answer.waiting->asking; }
  Waiting& WaitingState();

  // answering/local_answer.cc
  void Fail(const llm::ApiError& error, model::Outcome outcome, Outbox& out, std::string_view extra_lines = {});
  void Answer(int status, std::string_view content_type, std::string_view body, std::string_view extra_lines,
              model::Outcome outcome, Outbox& out);
  void Finish(model::Outcome outcome, Outbox& out);
  void Price();
  void AnswerModels(std::string_view path, Outbox& out);
  void DropUpstream(Outbox& out);
  std::string_view Join(std::initializer_list<std::string_view> parts) { return ctx.arena->Join(parts); }
  bool KeepsConnection() const { return !request.close && !draining; }
  answer::RequestIds IdsNow() const {
    return {record.request_id.view(), record.upstream_request_id.view(), request.dialect == model::Dialect::kAnthropic};
  }
  answer::Asker AskerNow() const {
    return {request.method == http::Method::kHead, request.old_client, KeepsConnection()};
  }

  // trace_phase.cc
  telemetry::Attempt* OpenAttempt();  // null: none runs
  void TraceAttempt();
  void TraceAttemptEnd(AttemptFailure failure);
  void TraceStatus(int status);
  void TraceChunk(std::string_view bytes);
  void EndTrace();

  // timers.cc
  void OnTick(Outbox& out);
  Instant Next() const;
  void OnPolicyChanged(const model::Snapshot& latest, Outbox& out);
  bool StillAllowed(const model::AuthKey& key, const model::Catalog& latest) const;
  void OnClientClosed(Outbox& out);
  void OnShutDown(Outbox& out);
  void Touch();  // a byte was transferred: restarts the idle timeout

  const model::Catalog& catalog() const { return *request.snapshot->catalog; }
  // Every method except UpstreamReady begins with this call. It frees what the last step lent to the driver.
  void BeginStep(const Outbox& out) {
    if (request.release_next && out.upstream.empty()) {
      request.release_next = false;
      request.ReleaseKeep();
    }
  }
};

}  // namespace aurora::exchange
