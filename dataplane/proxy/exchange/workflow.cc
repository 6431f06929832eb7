// From the request's targets to the point where it may be sent: the workflow, the cache and the limits.
#include <utility>

#include "dataplane/proxy/exchange/advance_cost.h"
#include "dataplane/proxy/exchange/request/body_edits.h"
#include "dataplane/proxy/exchange/request/body_jobs.h"
#include "dataplane/proxy/exchange/stages.h"
#include "dataplane/proxy/exchange/uploads.h"
#include "dataplane/routing/detours/detours.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

constexpr size_t kCopiedBytesMax = size_t{2} << 20;  // on the loop

void FilterHeaders(State& s) {
  for (const auto& filter : s.filters.policy().filters) {
    if (std::string lines = filter->OnUncommonHeaders(s.request.forwarded_headers()); !lines.empty()) {
      s.request.ReplaceForwardedHeaders(std::move(lines));
    }
  }
}

// Moving bytes within their buffer is several times as fast as copying them to new memory.
bool EditsTakeLong(State& s, std::span<const steps::Edit> edits) {
  constexpr size_t kMovedBytesMax = size_t{5} << 20;
  const uint32_t size = PositionAfter(edits, static_cast<uint32_t>(s.request.all().size()));
  const bool copies = size > s.request.buffer().capacity() || (s.may_hand_over() && s.workflows == nullptr);
  return s.context.options.offloads && size > (copies ? kCopiedBytesMax : kMovedBytesMax);
}

// A cached response may come from a fallback, so a rule only shares responses with rules that have the same targets.
std::string CacheKeyOfRule(const model::Alias* alias) {
  std::string key;
  if (alias != nullptr && !alias->condition.text.empty()) {
    for (const model::AliasTarget& target : alias->targets) {
      key.append("\nrule ").append(target.model);
    }
  }
  return key;
}

using BilledModels = std::vector<steps::StepSource::BilledModel>;

// A spent budget must still let its users read, cancel and delete what they have stored.
[[gnu::cold]] BilledModels GuardrailModelsOf(State& s) {
  if (s.request.metering() == routes::Metering::kFree && !s.request.by_model()) {
    return {};
  }
  return s.context.steps->BilledModelsOf(Workflow(s).FilterInput(s.attempts.target()), *s.admission.snapshot());
}

}  // namespace

steps::Request Workflow::FilterInput(const routing::Candidate& target) const {
  const model::Catalog& catalog = s_.admission.catalog();
  const model::Provider& provider = catalog.providers[target.provider];
  const std::string_view of_job = s_.objects == nullptr ? "" : s_.objects->job_model();
  return {.body = s_.request.body(),
          .model = s_.request.model(),
          .route = &s_.request.route(),
          .dialect = s_.request.route().dialect,
          .key = &s_.admission.key(),
          .provider = provider.name,
          .model_there = of_job.empty() ? routing::ModelName(catalog, target, s_.request.model()) : of_job,
          .dialect_there = provider.dialect,
          .known_route = &s_.request.rules(),
          .offloads = s_.context.options.offloads,
          .takes_edits = s_.request.by_model() && !s_.request.form(),
          .buffer = &s_.request.buffer(),
          .read_target = s_.request.method() == http::Method::kGet ? s_.request.target() : "",
          .headers = s_.request.headers(),
          .any_model =
              s_.request.any_model() && (of_job.empty() || s_.request.rules().endpoint != model::Endpoint::kResponses),
          .record = &s_.record(),
          .is_personal = !s_.admission.PersonalPath(s_.record()).empty()};
}

Ended Workflow::Begin(Outbox& out) {
  if (s_.context.steps == nullptr && s_.objects == nullptr) {
    return Proceed(out);
  }
  const routing::Route& route = s_.attempts.route();
  steps::StepSource::Workflow first;  // with the budgets of all targets
  bool differ = false;
  for (uint32_t i = 0; route.count > 1 && i < route.count && s_.context.steps != nullptr; ++i) {
    const steps::StepSource::Workflow own = s_.admission.WorkflowOf(FilterInput(route.candidates[i]));
    first = i == 0 ? own : steps::StepSource::Workflow{first.id, first.budget || own.budget};
    differ = differ || own.id != first.id;
  }
  if (differ) {
    s_.KeepRequest(&State::Workflows::body);
    s_.workflows->differ = true;
    s_.workflows->applied = first.id;
    s_.workflows->budget = first.budget;
  }
  return Run(out);
}

Ended Workflow::Run(Outbox& out) {
  const bool may_lack_server = s_.may_detour && s_.context.detours->troubled();
  if (may_lack_server && Detour(s_).BeforeFilters(FilterInput(s_.attempts.target()), out)) [[unlikely]] {
    return {};
  }

  s_.admission.ApplyWorkflow(FilterInput(s_.attempts.target()), s_.filters.policy(), s_.record());
  if (s_.objects != nullptr && s_.context.ledger != nullptr) [[unlikely]] {
    s_.objects->AddFilters({.ledger = *s_.context.ledger,
                            .latest = s_.context.snapshot,
                            .catalog = s_.admission.catalog(),
                            .key = s_.admission.key(),
                            .person = s_.admission.PersonalPath(s_.record()),
                            .record = s_.record(),
                            .budgets = s_.filters.features().budget},
                           s_.filters.policy());
  }
  if (s_.admission.has_limits() && s_.filters.sees_request() && !s_.settlement.reservation().held()) {
    // A request that the limits reject is not scanned, and calls no judge or webhook.
    admission::Demand demand = Demand(s_.context.cache != nullptr && s_.filters.features().cache &&
                                      s_.request.route().caching != routes::Caching::kNever);
    routing::Route targets = s_.attempts.route();  // a copy, because the filters belong to the first one
    demand.route = &targets;
    if (Rejected rejected = s_.admission.Precheck(demand, s_.settlement.reservation(), s_.record())) {
      AddLimitHeaders();
      return rejected;
    }
  }
  return Continue(out);
}

// Before the first filter, and after each one that has made a new body, which may name other models.
Ended Workflow::Continue(Outbox& out) {
  if (!s_.filters.features().fallback && s_.request.by_model()) {
    s_.attempts.DisableFallback();
  }
  const routing::Route& route = s_.attempts.route();
  Rejected rejected;
  for (uint32_t i = 0; i < route.count && !rejected; ++i) {
    rejected = s_.admission.CheckOtherWorkflows(FilterInput(route.candidates[i]), s_.request.json());
  }
  return rejected ? Ended(rejected)
                  : OnFiltered(s_.filters.Continue(FilterInput(s_.attempts.target()), *s_.context.arena), out);
}

bool Workflow::IsOutdated() const {
  return s_.admission.WorkflowOf(FilterInput(s_.attempts.target())).id != s_.workflows->applied;
}

Ended Workflow::Switch(Outbox& out) {
  s_.workflows->applied = s_.admission.WorkflowOf(FilterInput(s_.attempts.target())).id;
  s_.workflows->switched = true;
  s_.attempts.Cancel();
  s_.filters = {};
  s_.request.ReplaceBody(s_.workflows->body.view());
  return Intake(s_).Rescan(&Workflow::Run, out);
}

Ended Workflow::OnFiltered(RequestFilters::Result result, Outbox& out) {
  if (result.verdict == steps::Verdict::kBlock) {
    if (result.retryable && s_.may_detour && Detour(s_).AfterFilterFailure(FilterInput(s_.attempts.target()), out)) {
      return {};
    }
    return result.rejection;
  }
  const bool replaces = result.verdict == steps::Verdict::kReplace;
  if (Rejected rejected = replaces && s_.request.is_upload_part() ? KeepPartSize(s_, result.text) : std::nullopt) {
    return rejected;
  }
  if (!result.edits.empty() && EditsTakeLong(s_, result.edits)) {
    return EditAsJob(std::make_shared<EditJob>(s_.request.all(), s_.request.body(), result.edits), out);
  }
  if (replaces && result.owner != nullptr && s_.context.options.offloads && result.text.size() > kCopiedBytesMax) {
    const memory::SharedBytes text{result.text, std::move(result.owner)};
    return EditAsJob(std::make_shared<EditJob>(s_.request.all(), s_.request.body(), text), out);
  }
  result.owner = nullptr;  // so that OnRequestReplaced frees the text
  if (replaces && s_.may_hand_over() && s_.workflows == nullptr) {
    s_.KeepRequest(&State::Workflows::body);
  }
  if (replaces) {
    result.edits.empty() ? s_.request.ReplaceBody(result.text) : s_.request.EditBody(result.edits);
    s_.filters.OnRequestReplaced();
  }
  if (replaces && result.edits.empty()) {
    return Intake(s_).Rescan(&Workflow::Continue, out);
  }
  if (Rejected rejected = s_.FitMemory(0)) {
    return rejected;
  }
  if (result.verdict == steps::Verdict::kAsk) {
    const auto then = [&s = s_](int status, std::string_view reply, Outbox& later) {
      s.lane->phase = Phase::kReadBody;
      const steps::Request input = Workflow(s).FilterInput(s.attempts.target());
      return Workflow(s).OnFiltered(s.filters.OnReply(status, reply, input, *s.context.arena), later);
    };
    s_.KeepAlive();
    return s_.Await(Phase::kAsk, std::move(*result.question), then, out);
  }
  return replaces ? OnFiltered(s_.filters.Continue(FilterInput(s_.attempts.target()), *s_.context.arena), out)
                  : Proceed(out);
}

Ended Workflow::EditAsJob(const std::shared_ptr<EditJob>& job, Outbox& out) {
  const uint32_t size = PositionAfter(job->edits(), static_cast<uint32_t>(s_.request.all().size()));
  job->output.Reserve(*s_.context.buffers, size + ClientRequest::kModelNameMax);
  if (s_.may_hand_over() && s_.workflows == nullptr) {
    job->original.Reserve(*s_.context.buffers, s_.request.body().size());
  }
  s_.filters.OnRequestReplaced();

  const auto then = [&s = s_, job](Outbox& later) -> Ended {
    if (job->replaces_body()) {
      s.request.ReplaceBody(job->edits().front().text, &job->output);
    } else {
      s.request.EditBody(job->edits(), &job->output);
    }
    if (!job->original.empty()) {
      s.workflows = std::make_unique<State::Workflows>();
      s.workflows->body.Swap(job->original);
    }
    if (job->replaces_body()) {
      return Intake(s).Rescan(&Workflow::Continue, later);
    }
    if (Rejected rejected = s.FitMemory(0)) {
      return rejected;
    }
    const steps::Request input = Workflow(s).FilterInput(s.attempts.target());
    return Workflow(s).OnFiltered(s.filters.Continue(input, *s.context.arena), later);
  };
  return s_.Offload(job, then, out);
}

// The filters have let the request pass.
Ended Workflow::Proceed(Outbox& out) {
  s_.settlement.Expect(s_.request.PromptBytes() / llm::kQuartersPerToken, s_.request.max_tokens());
  if (s_.request.has_uncommon_headers()) [[unlikely]] {
    FilterHeaders(s_);
  }
  const bool first = s_.workflows == nullptr || !s_.workflows->switched;
  if (s_.context.cache != nullptr && s_.filters.features().cache && s_.request.by_model() && first &&
      !s_.admission.catalog().providers[s_.attempts.target().provider].client_credential) [[unlikely]] {
    return SearchCache(out);
  }
  return Dispatch(s_).Start(out);
}

Ended Workflow::SearchCache(Outbox& out) {
  constexpr size_t kHashedBytesMax = size_t{512} << 10;  // on the loop, in a few milliseconds at worst
  const model::Catalog& catalog = s_.admission.catalog();
  std::string of_filters = s_.filters.CacheKey();
  if (const model::TargetDefaults* const defaults = s_.attempts.defaults(); defaults != nullptr) {
    of_filters += "\n" + defaults->reasoning_effort + " " + std::to_string(defaults->max_tokens) + defaults->extra_body;
  }
  of_filters += CacheKeyOfRule(s_.attempts.route().alias);
  const cache::Question question{
      .route = &s_.request.route(),
      .path = s_.request.route().path,
      .target = s_.request.target(),
      .lines = s_.request.headers(),
      .body = s_.request.body(),
      .model_there = routing::UpstreamName(catalog, s_.attempts.target(), s_.request.model()),
      .provider = &catalog.providers[s_.attempts.target().provider],
      .key = &s_.admission.key(),
      .guards_number = catalog.guards_number,
      .rules = s_.filters.features().rules,
      .of_filters = of_filters};

  const auto job = std::make_shared<FingerprintJob>(question, s_.context.cache->rules().readers);
  const auto search = [&s = s_, job](Outbox& later) -> Ended {
    const Rejected rejected = s.cache.Find(s.context, job->fingerprint(), s.client, s.record());
    return rejected ? Ended(rejected) : Dispatch(s).Start(later);
  };
  if (s_.context.options.offloads && question.body.size() > kHashedBytesMax) {
    return s_.Offload(job, search, out);
  }
  job->Run();
  return search(out);
}

Rejected Workflow::PrecheckHeaders(const heads::Match& match) {
  std::string_view path = match.path;
  if (s_.request.route().handling == routes::Handling::kPassthrough && http::IsSafePath(path)) {
    const std::string_view provider = path.substr(3, path.find('/', 3) - 3);
    path.remove_prefix(3 + provider.size());
    routing::Route route;
    if (Rejected rejected = s_.admission.RouteToProvider(provider, route, s_.record())) {
      return rejected;
    }
  }
  if (!s_.admission.has_limits()) {
    return std::nullopt;
  }
  const bool may_be_cached = s_.context.cache != nullptr && s_.request.route().caching != routes::Caching::kNever;
  Rejected rejected = s_.admission.PrecheckEarly(may_be_cached ? routes::Metering::kFree : s_.request.MeteringOf(path),
                                                 s_.settlement.reservation(), s_.record());
  AddLimitHeaders();
  return rejected;
}

// `cached`: the response comes from the cache, or may.
admission::Demand Workflow::Demand(bool cached) const {
  return {.target = s_.attempts.target(),
          .model = s_.request.model(),
          .prompt_bytes = s_.request.PromptBytes(),
          .metering = cached ? routes::Metering::kFree : s_.request.metering(),
          .budgets = s_.budgets(),
          .route = &s_.attempts.mutable_route(),
          .output_max = s_.request.max_tokens(),
          .whole_nano_usd = s_.request.metering() == routes::Metering::kOpaque ? WholeCostOf(s_) : std::nullopt,
          .guardrail_models = s_.filters.features().calls_model ? GuardrailModelsOf(s_) : BilledModels()};
}

Ended Workflow::Reserve(Outbox& out) {
  admission::Reservation& reservation = s_.settlement.reservation();
  const admission::Demand demand = Demand(s_.cache.hit());
  Rejected rejected = s_.admission.Reserve(demand, reservation, s_.record());
  if (const routing::Candidate& first = s_.attempts.target();
      first.target != demand.target.target || first.provider != demand.target.provider) [[unlikely]] {
    s_.cache.SkipFill();  // a model budget has removed the first target
  }
  if (rejected || !reservation.awaits_grant()) {
    AddLimitHeaders();
    return rejected;
  }
  const auto again = [&s = s_](int, std::string_view, Outbox& later) { return Dispatch(s).Start(later); };
  return reservation.awaits_hub() ? s_.Await(Phase::kAwaitHub, reservation.AwaitHub(), again, out)
                                  : s_.Await(Phase::kBackoff, admission::Admission::kReserveAgain);
}

void Workflow::AddLimitHeaders() {
  if (admission::Reservation& reservation = s_.settlement.reservation(); reservation.held()) {
    s_.client.set_common_headers(reservation.AppendHeaders(
        s_.client.common_headers(), s_.client.dialect() == model::Dialect::kAnthropic, s_.context.unix_us / 1'000'000));
  }
}

void Workflow::ShowBudget(bool shown) {
  admission::Reservation& reservation = s_.settlement.reservation();
  if (s_.context.options.agent_endpoints && s_.record().endpoint == model::Endpoint::kMessages && reservation.held()) {
    const int64_t unix_s = s_.context.unix_us / 1'000'000;
    s_.client.set_common_headers(reservation.WithBudget(s_.client.common_headers(), shown, unix_s));
  }
}

}  // namespace aurora::exchange
