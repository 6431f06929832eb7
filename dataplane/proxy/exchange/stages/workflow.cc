#include "dataplane/proxy/exchange/stages/workflow.h"

#include <string>
#include <utility>

#include "dataplane/base/types/found_secrets.h"
#include "dataplane/proxy/exchange/attempts/target.h"
#include "dataplane/proxy/exchange/detour.h"
#include "dataplane/proxy/exchange/inputs.h"
#include "dataplane/proxy/exchange/request/body_edits.h"
#include "dataplane/proxy/exchange/request/body_jobs.h"
#include "dataplane/proxy/exchange/state/memory.h"
#include "dataplane/proxy/exchange/uploads.h"
#include "dataplane/routing/detours/detours.h"

namespace aurora::exchange {
namespace {

constexpr size_t kCopiedBytesMax = size_t{2} << 20;  // on the loop
constexpr std::string_view kFilterTopic = "ask";

// The next workflow may hide a secret that an earlier attempt has delivered.
[[gnu::cold]] void KeepSentSecrets(const RequestFilters& filters, model::UsageRecord& record) {
  model::UsageRecord unmetered;  // No filter logs a text for it.
  filters.Settle(unmetered, /*responded=*/false);
  if (unmetered.secrets == nullptr) {
    return;
  }
  auto all = std::make_shared<model::FoundSecrets>(record.secrets == nullptr ? *unmetered.secrets : *record.secrets);
  for (const model::FoundSecret& secret : unmetered.secrets->list) {
    if (secret.passes()) {
      all->Add({secret.fingerprint, secret.rule, model::FoundSecret::Fate::kLeftInPlace});
    }
  }
  std::erase_if(all->list, [](const auto& secret) { return secret.fate != model::FoundSecret::Fate::kLeftInPlace; });
  record.secrets = all->list.empty() ? nullptr : std::move(all);
}

}  // namespace

Next Workflow::Run(Outbox& out) {
  if (routing_.restart.switched()) [[unlikely]] {
    RecordTarget(client_, attempts_, /*attempt=*/nullptr);  // If its workflow rejects the request, the log names it.
  }
  if (position_ == Position::kFiltering) {
    return Continue(out);
  }

  if (position_ == Position::kNotBegun) {
    const bool has_no_filter = context_.steps == nullptr && routing_.objects == nullptr;
    if (has_no_filter) {
      return Pass();
    }
    PlanSwitches();
  }
  position_ = Position::kFiltering;
  return Apply(out);
}

// If the targets have different workflows, a fallback must be able to start from the unfiltered request.
void Workflow::PlanSwitches() {
  const routing::Route& route = attempts_.route();
  if (route.count < 2 || context_.steps == nullptr) {
    return;
  }

  steps::StepSource::Workflow first =
      client_.admission.WorkflowOf(FilterInputOf(client_, routing_, route.candidates[0]));
  bool differ = false;
  for (const routing::Candidate& target : std::span(route.candidates).subspan(1, route.count - 1)) {
    const steps::StepSource::Workflow own = client_.admission.WorkflowOf(FilterInputOf(client_, routing_, target));
    first.budget = first.budget || own.budget;
    differ = differ || own.id != first.id;
  }
  if (differ) {
    routing_.restart.KeepUnfiltered(*context_.buffers, client_.request.body());
    routing_.restart.PlanSwitches(first);
  }
}

Next Workflow::Switch() {
  routing_.restart.NoteSwitch(client_.admission.WorkflowOf(FilterInputOf(client_, routing_)).id);
  attempts_.Cancel();
  if (attempts_.any_written()) {
    KeepSentSecrets(routing_.filters, client_.record());
  }
  routing_.filters = {};
  client_.request.ReplaceBody(routing_.restart.unfiltered());
  position_ = Position::kSwitched;
  return OnReplaced();
}

// Chooses the filters of the current target.
Next Workflow::Apply(Outbox& out) {
  const bool may_lack_server = routing_.may_detour && context_.detours->troubled();
  if (may_lack_server && Detour(client_, routing_).BeforeFilters(out)) [[unlikely]] {
    return Next::kLeaving;
  }

  client_.admission.ApplyWorkflow(FilterInputOf(client_, routing_), routing_.filters.policy(), client_.record());
  if (routing_.objects != nullptr && context_.ledger != nullptr) [[unlikely]] {
    routing_.objects->AddFilters({.ledger = *context_.ledger,
                                  .latest = context_.snapshot,
                                  .catalog = client_.catalog(),
                                  .key = client_.admission.key(),
                                  .person = client_.admission.PersonalPath(client_.record()),
                                  .record = client_.record(),
                                  .budgets = routing_.filters.features().budget},
                                 routing_.filters.policy());
  }

  // A request that the limits reject is not scanned, and calls no judge or webhook.
  const bool awaits_limits = client_.admission.has_limits() && !client_.settlement.reservation().held();
  if (Rejected rejected = awaits_limits && routing_.filters.sees_request() ? Precheck() : std::nullopt) {
    client_.ShowLimits();
    return *rejected;
  }
  return Continue(out);
}

Rejected Workflow::Precheck() {
  const bool may_be_cached = context_.cache != nullptr && routing_.filters.features().cache &&
                             client_.request.route().caching != routes::Caching::kNever;
  admission::Demand demand = DemandOf(client_, routing_, may_be_cached);
  routing::Route targets = attempts_.route();  // It is a copy, because the filters belong to the first target.
  demand.route = &targets;
  return client_.admission.Precheck(demand, client_.settlement.reservation(), client_.record());
}

// Is called before the first filter, and after each one that has made a new body, which may name other models.
Next Workflow::Continue(Outbox& out) {
  if (!routing_.filters.features().fallback && client_.request.by_model()) {
    attempts_.DisableFallback();
  }

  const routing::Route& route = attempts_.route();
  for (const routing::Candidate& target : std::span(route.candidates).first(route.count)) {
    if (Rejected rejected =
            client_.admission.CheckOtherWorkflows(FilterInputOf(client_, routing_, target), client_.request.json())) {
      return *rejected;
    }
  }
  return OnFiltered(routing_.filters.Continue(FilterInputOf(client_, routing_), *context_.arena), out);
}

Next Workflow::OnFiltered(RequestFilters::Result result, Outbox& out) {
  if (result.verdict == steps::Verdict::kBlock) {
    const bool may_pass_elsewhere = result.retryable && routing_.may_detour;
    if (may_pass_elsewhere && Detour(client_, routing_).AfterFilterFailure(out)) {
      return Next::kLeaving;
    }
    return result.rejection;
  }
  if (result.verdict == steps::Verdict::kReplace) {
    return Replace(std::move(result), out);
  }

  // The filters may hold copies now.
  if (Rejected rejected = FitMemory(client_, routing_)) {
    return *rejected;
  }
  if (result.verdict != steps::Verdict::kAsk) {
    return Pass();
  }

  const auto then = [stage = *this](int status, std::string_view reply, Outbox& later) mutable {
    const steps::Request input = FilterInputOf(stage.client_, stage.routing_);
    return stage.OnFiltered(stage.routing_.filters.OnReply(status, reply, input, *stage.context_.arena), later);
  };
  client_.EnableStreamKeepAlives();
  return waiting_.Ask(kFilterTopic, client_, std::move(*result.question), then, out);
}

// Ends the wait for a filter whose server only other nodes can use.
Next Workflow::OnNewDetours(Outbox& out) {
  return waiting_.Name() == kFilterTopic && Detour(client_, routing_).BeforeFilters(out) ? Next::kLeaving : Next::kWait;
}

// A filter has edited some texts of the body, or has made a new body.
Next Workflow::Replace(RequestFilters::Result result, Outbox& out) {
  ClientRequest& request = client_.request;
  if (Rejected rejected = request.is_upload_part() ? KeepPartSize(client_, result.text) : std::nullopt) {
    return *rejected;
  }

  const bool edits = !result.edits.empty();
  if (edits && EditsTakeLong(result.edits)) {
    return ReplaceAsJob(std::make_shared<EditJob>(request.all(), request.body(), result.edits), out);
  }
  if (result.owner != nullptr && context_.options.offloads && result.text.size() > kCopiedBytesMax) {
    const memory::SharedBytes text{result.text, std::move(result.owner)};
    return ReplaceAsJob(std::make_shared<EditJob>(request.all(), request.body(), text), out);
  }

  result.owner = nullptr;  // Now OnRequestReplaced frees the text.
  if (MustKeepCopy()) {
    routing_.restart.KeepUnfiltered(*context_.buffers, request.body());
  }
  if (edits) {
    request.EditBody(result.edits);
  } else {
    request.ReplaceBody(result.text);
  }
  routing_.filters.OnRequestReplaced();
  return edits ? OnEdited(out) : OnReplaced();
}

// Moving bytes within their buffer is several times as fast as copying them to new memory.
bool Workflow::EditsTakeLong(std::span<const steps::Edit> edits) const {
  constexpr size_t kMovedBytesMax = size_t{5} << 20;
  const uint32_t size = PositionAfter(edits, static_cast<uint32_t>(client_.request.all().size()));
  const bool copies = size > client_.request.buffer().capacity() || MustKeepCopy();
  return context_.options.offloads && size > (copies ? kCopiedBytesMax : kMovedBytesMax);
}

Next Workflow::ReplaceAsJob(const std::shared_ptr<EditJob>& job, Outbox& out) {
  // Only the loop may take buffers from its pool.
  const uint32_t size = PositionAfter(job->edits(), static_cast<uint32_t>(client_.request.all().size()));
  job->output.Reserve(*context_.buffers, size + ClientRequest::kModelNameMax);
  if (MustKeepCopy()) {
    job->original.Reserve(*context_.buffers, client_.request.body().size());
  }
  routing_.filters.OnRequestReplaced();

  const auto then = [stage = *this, job](Outbox& later) mutable {
    if (!job->original.empty()) {
      stage.routing_.restart.AdoptUnfiltered(job->original);
    }
    if (job->replaces_body()) {
      stage.client_.request.ReplaceBody(job->edits().front().text, &job->output);
      return stage.OnReplaced();
    }
    stage.client_.request.EditBody(job->edits(), &job->output);
    return stage.OnEdited(later);
  };
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the open question owns the function.
  return waiting_.Offload(client_, job, then, out);
}

// Edits change no model, so the next filter follows at once.
Next Workflow::OnEdited(Outbox& out) {
  if (Rejected rejected = FitMemory(client_, routing_)) {
    return *rejected;
  }
  return OnFiltered(routing_.filters.Continue(FilterInputOf(client_, routing_), *context_.arena), out);
}

Next Workflow::OnReplaced() {
  return Next::Unless(FitMemory(client_, routing_), Next::kBodyReplaced);
}

// All filters have let the request pass.
Next Workflow::Pass() {
  ClientRequest& request = client_.request;
  client_.settlement.Expect(request.PromptBytes() / llm::kQuartersPerToken, request.max_tokens());
  if (request.has_uncommon_headers()) [[unlikely]] {
    for (const auto& filter : routing_.filters.policy().filters) {
      if (std::string lines = filter->OnUncommonHeaders(request.forwarded_headers()); !lines.empty()) {
        request.ReplaceForwardedHeaders(std::move(lines));
      }
    }
  }

  if (context_.cache == nullptr || !routing_.filters.features().cache) [[likely]] {
    return Next::kAttemptDue;
  }
  // The cache's key names the first target and its workflow. A client's own account shares no response.
  const bool is_own_account = client_.catalog().providers[attempts_.target().provider].client_credential;
  return request.by_model() && !routing_.restart.switched() && !is_own_account ? Next::kCacheable : Next::kAttemptDue;
}

}  // namespace aurora::exchange
