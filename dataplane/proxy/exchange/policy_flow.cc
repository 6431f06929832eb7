// From the request's targets to the point where it may be sent: the workflow, the cache and the limits.
#include <utility>

#include "dataplane/proxy/exchange/coordinator.h"
#include "shared/http/url.h"

namespace aurora::exchange {

steps::Request Exchange::Coordinator::FilterInput(const routing::Candidate& target) const {
  const model::Catalog& catalog = admission_.catalog();
  const model::Provider& provider = catalog.providers[target.provider];
  return {.body = request_.body(),
          .model = request_.model(),
          .route = &request_.route(),
          .dialect = request_.route().dialect,
          .key = &admission_.key(),
          .provider = provider.name,
          .model_there = objects_ != nullptr && !objects_->job_model().empty()
                             ? objects_->job_model()
                             : routing::ModelName(catalog, target, request_.model()),
          .dialect_there = provider.dialect,
          .known_route = &request_.rules(),
          .offloads = context_.options.offloads,
          .takes_edits = request_.by_model() && !request_.form()};
}

void Exchange::Coordinator::BeginWorkflow(Outbox& out) {
  const routing::Route& route = attempts_.route();
  if (route.count > 1) {
    const steps::StepSource::Workflow first = admission_.WorkflowOf(FilterInput(route.candidates[0]));
    bool differ = false;
    bool budget = first.budget;
    for (uint32_t i = 1; i < route.count; ++i) {
      const steps::StepSource::Workflow other = admission_.WorkflowOf(FilterInput(route.candidates[i]));
      differ = differ || other.id != first.id;
      budget = budget || other.budget;
    }
    if (differ) {
      workflows_ = std::make_unique<Workflows>();
      workflows_->body.Append(*context_.buffers, request_.body());
      workflows_->applied = first.id;
      workflows_->budget = budget;
    }
  }
  RunWorkflow(out);
}

void Exchange::Coordinator::RunWorkflow(Outbox& out) {
  const steps::Request input = FilterInput(attempts_.target());
  if (context_.steps != nullptr) {
    admission_.ApplyWorkflow(input, filters_.policy(), record());
    if (const Rejected rejected = admission_.CheckOtherWorkflows(input, request_.json())) {
      Reject(*rejected, out);
      return;
    }
  }
  if (objects_ != nullptr) [[unlikely]] {
    AddObjectFilters();
  }
  if (admission_.has_limits() && (filters_.sees() & steps::Step::kRequest) != 0 && !settlement_.reservation().held()) {
    // A request that the limits reject is not scanned, and calls no judge or webhook.
    const admission::Demand demand = Demand(context_.cache != nullptr && filters_.features().cache &&
                                            request_.route().caching != routes::Caching::kNever);
    if (const Rejected rejected = admission_.Precheck(demand, settlement_.reservation(), record())) {
      AddLimitHeaders();
      Reject(*rejected, out);
      return;
    }
  }
  OnRequestFiltered(filters_.BeginRequest(input), out);
}

// True: the target of this attempt has another workflow than the one that has run. Its filters now see the client's
// request, and then the attempt starts again.
bool Exchange::Coordinator::SwitchWorkflow(Outbox& out) {
  const void* const wanted = admission_.WorkflowOf(FilterInput(attempts_.target())).id;
  if (wanted == workflows_->applied) {
    return false;
  }
  workflows_->applied = wanted;
  workflows_->switched = true;
  attempts_.Cancel();
  filters_.Clear();
  workflows_->restoring = true;
  ReplaceBody(workflows_->body.view(), out);
  return true;
}

void Exchange::Coordinator::ReplaceBody(std::string_view body, Outbox& out) {
  request_.ReplaceBody(body);
  filters_.OnRequestReplaced();
  if (FitMemory(0, out) && !OffloadScan(&Coordinator::OnRescanned, out)) {
    OnBodyReplaced(out);
  }
}

void Exchange::Coordinator::EditBody(std::span<const steps::Edit> edits, Outbox& out) {
  request_.EditBody(edits);
  filters_.OnRequestReplaced();
  if (FitMemory(0, out)) {
    OnRequestFiltered(filters_.ContinueRequest(FilterInput(attempts_.target())), out);
  }
}

void Exchange::Coordinator::OnBodyReplaced(Outbox& out) {
  const bool restored = workflows_ != nullptr && std::exchange(workflows_->restoring, false);
  if (const Rejected rejected = Rescan()) {
    Reject(*rejected, out);
    return;
  }
  if (workflows_ != nullptr && workflows_->switched) {
    RecordTarget();  // if its workflow rejects the request, the log names this target and not the one that failed
  }
  if (restored) {
    RunWorkflow(out);
  } else {
    OnRequestFiltered(filters_.ContinueRequest(FilterInput(attempts_.target())), out);
  }
}

// The targets stay unless the new body names another model.
Rejected Exchange::Coordinator::Rescan() {
  const std::string_view model = context_.arena->Copy(request_.model());
  if (!request_.by_model()) {
    return CheckNamedModels();
  }
  if (Rejected rejected = request_.Scan(record())) {
    return rejected;
  }
  if (!http::EqualsIgnoreCase(request_.model(), model)) {
    workflows_.reset();
    return Route();
  }
  if (request_.model() != model) {
    request_.RenameModel(model);
  }
  return std::nullopt;
}

void Exchange::Coordinator::OnRequestFiltered(Filtered filtered, Outbox& out) {
  if (filtered.kind == Filtered::kReplace) {
    const std::span<const steps::Edit> edits = filters_.TakeRequestEdits();
    edits.empty() ? ReplaceBody(filtered.text, out) : EditBody(edits, out);
  } else if (filtered.kind == Filtered::kBlock) {
    Reject(filters_.rejection(), out);
  } else if (filtered.kind == Filtered::kAsk) {
    if (FitMemory(0, out)) {
      Await(Phase::kAsk, filtered.question->timeout);
      out.ask = filtered.question;
    }
  } else if (FitMemory(0, out)) {
    if (!filters_.features().fallback && request_.by_model()) {
      attempts_.DisableFallback();
    }
    Proceed(out);
  }
}

// The filters have let the request pass.
void Exchange::Coordinator::Proceed(Outbox& out) {
  settlement_.Expect(request_.PromptBytes() / llm::kQuartersPerToken, request_.max_tokens());
  const bool first = workflows_ == nullptr || !workflows_->switched;
  if (context_.cache != nullptr && filters_.features().cache && request_.by_model() && first) [[unlikely]] {
    const model::Catalog& catalog = admission_.catalog();
    std::string of_filters = filters_.CacheKey();
    if (const model::TargetDefaults* const defaults = attempts_.defaults(); defaults != nullptr) {
      of_filters +=
          "\n" + defaults->reasoning_effort + " " + std::to_string(defaults->max_tokens) + defaults->extra_body;
    }
    const cache::Question question{.route = &request_.route(),
                                   .path = request_.route().path,
                                   .target = request_.target(),
                                   .lines = request_.headers(),
                                   .body = request_.body(),
                                   .model_there = routing::UpstreamName(catalog, attempts_.target(), request_.model()),
                                   .provider = &catalog.providers[attempts_.target().provider],
                                   .key = &admission_.key(),
                                   .guards_number = catalog.guards_number,
                                   .rules = filters_.features().rules,
                                   .of_filters = of_filters};
    if (const Rejected rejected = cache_.Find(context_, question, client_, record())) {
      Reject(*rejected, out);
      return;
    }
  }
  StartAttempt(out);
}

// Rejects what can be rejected before a large body is received or any body is decompressed.
Rejected Exchange::Coordinator::PrecheckHeaders(const heads::Match& match) {
  std::string_view path = match.path;
  if (request_.route().handling == routes::Handling::kPassthrough && http::IsSafePath(path)) {
    const std::string_view provider = path.substr(3, path.find('/', 3) - 3);
    path.remove_prefix(3 + provider.size());
    routing::Route route;
    if (Rejected rejected = admission_.RouteToProvider(provider, route, record())) {
      return rejected;
    }
  }
  if (!admission_.has_limits()) {
    return std::nullopt;
  }
  const bool may_be_cached = context_.cache != nullptr && request_.route().caching != routes::Caching::kNever;
  Rejected rejected = admission_.PrecheckEarly(may_be_cached ? routes::Metering::kFree : request_.MeteringOf(path),
                                               settlement_.reservation(), record());
  AddLimitHeaders();
  return rejected;
}

// `cached`: the response comes from the cache, or may.
admission::Demand Exchange::Coordinator::Demand(bool cached) const {
  return {.target = attempts_.target(),
          .model = request_.model(),
          .prompt_bytes = request_.PromptBytes(),
          .metering = cached ? routes::Metering::kFree : request_.metering(),
          .budgets = workflows_ == nullptr ? filters_.features().budget : workflows_->budget};
}

// False: the request has been rejected, or waits for other nodes.
bool Exchange::Coordinator::Reserve(Outbox& out) {
  admission::Reservation& reservation = settlement_.reservation();
  const Rejected rejected = admission_.Reserve(Demand(cache_.hit()), reservation, record());
  if (!rejected && reservation.held() && !reservation.granted()) {
    if (reservation.awaits_hub()) {
      offload_ = std::make_unique<Offload>(Offload{reservation.AwaitHub()});
      Await(Phase::kAwaitHub, offload_->question.timeout);
      out.ask = &offload_->question;
    } else {
      Await(Phase::kBackoff, admission::Admission::kReserveAgain);
    }
    return false;
  }
  AddLimitHeaders();
  if (rejected) {
    Reject(*rejected, out);
  }
  return !rejected;
}

void Exchange::Coordinator::AddLimitHeaders() {
  if (admission::Reservation& reservation = settlement_.reservation(); reservation.held()) {
    client_.set_common_headers(reservation.AppendHeaders(
        client_.common_headers(), client_.dialect() == model::Dialect::kAnthropic, context_.unix_us / 1'000'000));
  }
}

}  // namespace aurora::exchange
