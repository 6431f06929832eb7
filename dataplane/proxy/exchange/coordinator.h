// Exchange::Coordinator: the state machine behind an Exchange. It knows the phase and passes each event to the part
// that handles it. The parts have private state and do not know the coordinator:
// ClientRequest, Admission, FilterChain, CacheLookup, Attempts, ResponsePreview, ResponseRelay, ClientResponse and
// Settlement, in the order in which a request meets them.
// Thread: one loop. Bounds: at most 2304 bytes, so that an idle stream needs no more than 4 KiB in total.
// Always: every way out leads through Finish, which settles the request, or through the hand-over in GateClosed.
#pragma once

#include <memory>
#include <string_view>

#include "dataplane/base/memory/body_budget.h"
#include "dataplane/objects/isolation/object_access.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/exchange/attempts/attempts.h"
#include "dataplane/proxy/exchange/attempts/upstream_request.h"
#include "dataplane/proxy/exchange/exchange.h"
#include "dataplane/proxy/exchange/response/cache_lookup.h"
#include "dataplane/proxy/exchange/response/preview.h"
#include "dataplane/proxy/exchange/response/response_relay.h"
#include "dataplane/proxy/settlement/settlement.h"

namespace aurora::exchange {

class Exchange::Coordinator {
 public:
  explicit Coordinator(Context& context) : context_(context) {}

  // The events, as described in dataplane/proxy/exchange/exchange.h.
  void OnRequestHead(const http::Head& head, Outbox& out);
  void OnRequestBody(std::string_view bytes, Outbox& out);
  void OnRequestEnd(Outbox& out);
  void OnRequestError(const llm::ApiError& error, Outbox& out);
  void OnClientClosed(Outbox& out);
  void OnUpstreamReady(bool reused, Outbox& out);
  void OnWriteRefused(Outbox& out);
  void OnUpstreamFailed(UpstreamFailure failure, std::string_view detail, Outbox& out);
  void OnResponseHead(const http::Head& head, Outbox& out);
  void OnResponseBody(std::string_view bytes, Outbox& out);
  void OnResponseEnd(bool reusable, Outbox& out);
  void OnReplied(int status, std::string_view body, Outbox& out);
  void OnCallsDone(Outbox& out);
  void OnTick(Outbox& out);
  void OnPolicyChanged(const model::Snapshot& latest, Outbox& out);
  void OnShutDown(Outbox& out);
  Instant NextDeadline() const;

  // Frees what the previous event lent to the driver.
  Coordinator& Enter(const Outbox& out) {
    request_.ReleaseIfDue(!out.upstream.empty());
    return *this;
  }

 private:
  friend class Exchange;  // passes the calls that concern a single part directly to it

  // Kept if the targets of a request have different workflows.
  struct Workflows {
    memory::BodyBuffer body;        // as the client sent it
    const void* applied = nullptr;  // the workflow whose filters have run
    bool budget = false;            // at least one of them has budgets on
    bool switched = false;          // the first one has been replaced
    bool restoring = false;         // the request gets `body` back, for another workflow
  };

  // A job on another thread, and what follows it.
  struct Offload {
    steps::Question question;
    void (Coordinator::*then)(steps::Job& job, Outbox& out) = nullptr;
    std::shared_ptr<std::string> report = nullptr;  // of /v1/key/usage
  };

  // dataplane/proxy/exchange/body_flow.cc
  bool AwaitMemory(Outbox& out);
  bool FitMemory(uint64_t bytes, Outbox& out);
  void FitResponseMemory(Outbox& out);
  void ContinueBody(Outbox& out);
  void Decompress(Outbox& out);
  void OnDecompressed(steps::Job& job, Outbox& out);
  bool OffloadScan(void (Coordinator::*then)(steps::Job&, Outbox&), Outbox& out);
  void TakeScan(steps::Job& job);
  void OnScanned(steps::Job& job, Outbox& out);
  void OnRescanned(steps::Job& job, Outbox& out);
  translation::Task Task() const;
  bool Translate(Outbox& out);
  void OnTranslateJob(steps::Job& job, Outbox& out);
  void RunOffloaded(std::shared_ptr<steps::Job> job, void (Coordinator::*then)(steps::Job&, Outbox&), Outbox& out);
  void OnOffloaded(bool in_time, Outbox& out);

  // dataplane/proxy/exchange/request_flow.cc
  void RouteAndFilter(Outbox& out);
  void BeginFilters(Outbox& out);
  bool AnswerPreflight(const http::Head& head, Outbox& out);
  void AnswerModels(std::string_view path, Outbox& out);
  Rejected AdmitEarly(const http::Head& head, const heads::Match& match);
  Rejected IdentifyPerson(const http::Head& head, const admission::Caller& caller);
  Rejected Route();
  Rejected RouteByModel();
  Rejected RouteByPath();
  Rejected CheckNamedModels();

  // dataplane/proxy/exchange/key_flow.cc
  void ServeKeyRoute(const http::Head& head, Outbox& out);
  void ReportKey(Outbox& out);
  Rejected ReadKeyUsage(std::string_view query, Outbox& out);
  void AwaitReport(steps::Question question, Outbox& out);
  void OnReported(int status, Outbox& out);

  // dataplane/proxy/exchange/object_flow.cc
  bool CheckObjects(Outbox& out);
  void OnObjectsChecked(steps::Job& job, Outbox& out);
  void OnUnsealedScanned(steps::Job& job, Outbox& out);
  void OnUnsealed(Outbox& out);
  void AddObjectFilters();

  // dataplane/proxy/exchange/policy_flow.cc
  steps::Request FilterInput(const routing::Candidate& target) const;
  void BeginWorkflow(Outbox& out);
  void RunWorkflow(Outbox& out);
  bool SwitchWorkflow(Outbox& out);
  void ReplaceBody(std::string_view body, Outbox& out);
  void EditBody(std::span<const steps::Edit> edits, Outbox& out);
  void OnBodyReplaced(Outbox& out);
  Rejected Rescan();
  void OnRequestFiltered(Filtered filtered, Outbox& out);
  void Proceed(Outbox& out);
  Rejected PrecheckHeaders(const heads::Match& match);
  admission::Demand Demand(bool cached) const;
  bool Reserve(Outbox& out);
  void AddLimitHeaders();

  // dataplane/proxy/exchange/upstream_flow.cc
  void StartAttempt(Outbox& out);
  void RecordTarget();
  void ContinueAttempt(Outbox& out);
  void SendAttempt(Outbox& out);
  bool OnTranslated(translation::Translation& translation, Outbox& out);
  void Dial(Outbox& out);
  bool PassGate(Outbox& out);
  void GateClosed(Outbox& out);
  void BeginRelay(const http::Head& head, Outbox& out);
  void OnRelayed(ResponseRelay::Result result, Outbox& out);
  void OnStreamBlocked(const Rejection& rejection, Outbox& out);
  void OnBroken(std::string_view detail, model::Outcome outcome, Outbox& out);
  void AttemptFailed(AttemptFailure failure, std::string_view detail, Outbox& out);
  void StreamFailedEarly(AttemptFailure failure, const Rejection& rejection, Outbox& out);
  void ScheduleRetry(Outbox& out);
  Destination destination() const;

  // dataplane/proxy/exchange/preview_flow.cc
  void OnFinalHead(const http::Head& head, Outbox& out);
  void ContinuePreview(std::string_view bytes, bool last, Outbox& out);
  void RelayOrRetry(const http::Head& head, llm::FailureClass in_body, Outbox& out);

  // dataplane/proxy/exchange/ending.cc
  void OnTimeout(Outbox& out);
  void OnRelayTimeout(Outbox& out);
  void StopReading();
  void Hangup(Outbox& out);
  void GiveUp(AttemptFailure failure, std::string_view detail, Outbox& out);
  void Reject(const Rejection& rejection, Outbox& out);
  void Interrupt(const Rejection& rejection, Outbox& out);
  void Respond(int status, std::string_view body, std::string_view headers, Outbox& out,
               std::string_view content_type = "application/json");
  void Responded(model::Outcome outcome, Outbox& out);
  void Finish(model::Outcome outcome, Outbox& out);

  void Await(Phase phase, Duration timeout) {
    phase_ = phase;
    deadline_ = context_.now + timeout;
  }
  Instant phase_deadline() const { return phase_ == Phase::kRelay ? relay_.deadline() : deadline_; }
  Instant total_deadline() const { return relay_.streaming() ? Instant::Never() : attempts_.deadline(); }
  bool running() const { return phase_ != Phase::kIdle && phase_ != Phase::kHandedOver && phase_ != Phase::kFinished; }
  bool replayable() const { return request_.held() && !client_.committed(); }
  UpstreamRequest upstream() { return {context_, request_, destination(), filters_, record(), tracer_}; }
  model::UsageRecord& record() { return settlement_.record(); }

  Context& context_;
  Phase phase_ = Phase::kIdle;
  uint8_t without_responses_ = 0;  // bit mask: the targets that have responded to /responses with 404
  uint32_t discard_left_ = 0;      // bytes, in kDiscard
  Instant deadline_ = Instant::Never();
  admission::Admission admission_{context_};  // first, because the others point into its snapshot
  settlement::Settlement settlement_{context_};
  ClientRequest request_{context_};
  Attempts attempts_{context_};
  std::unique_ptr<objects::ObjectAccess> objects_;  // null: no stored object is concerned
  FilterChain filters_{context_};
  CacheLookup cache_;
  ResponsePreview preview_;
  Tracer tracer_;
  ClientResponse client_{context_, record()};
  ResponseRelay relay_{context_, request_, filters_, client_, record(), tracer_};
  std::unique_ptr<Workflows> workflows_;  // null: all targets have the same one
  std::unique_ptr<steps::Calls> calls_;   // in kFetch and kCalls
  std::unique_ptr<Offload> offload_;      // in kOffload, kAwaitHub and kReport, and after a request has ended there
  memory::BodyLease lease_;
};

}  // namespace aurora::exchange
