// From the request's targets to the point where it may be sent: the workflow, the cache and the limits.
#include "dataplane/proxy/exchange/coordinator.h"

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
          .model_there = routing::ModelName(catalog, target, request_.model()),
          .dialect_there = provider.dialect};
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
  }
  if (objects_ != nullptr) [[unlikely]] {
    AddObjectFilters();
  }
  if (admission_.has_limits() && (filters_.sees() & steps::Step::kRequest) != 0 && !settlement_.reservation().held()) {
    // A request that the limits reject is not scanned, and calls no judge or webhook.
    const admission::Demand demand = Demand(context_.cache != nullptr && filters_.features().cache);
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
  if (const Rejected rejected = ReplaceBody(workflows_->body.view())) {
    Reject(*rejected, out);
  } else {
    RunWorkflow(out);
  }
  return true;
}

// The targets stay unless the new body names another model.
Rejected Exchange::Coordinator::ReplaceBody(std::string_view body) {
  const std::string_view model = context_.arena->Copy(request_.model());
  request_.ReplaceBody(body);
  if (!request_.by_model()) {
    return admission_.CheckModels(attempts_.route(), request_.FindModels(record()));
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
  for (; filtered.kind == Filtered::kReplace; filtered = filters_.ContinueRequest(FilterInput(attempts_.target()))) {
    if (const Rejected rejected = ReplaceBody(filtered.text)) {
      Reject(*rejected, out);
      return;
    }
  }
  if (filtered.kind == Filtered::kBlock) {
    Reject(filters_.rejection(), out);
  } else if (filtered.kind == Filtered::kAsk) {
    Await(Phase::kAsk, filtered.question->timeout);
    out.ask = filtered.question;
  } else {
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
    const std::string of_filters = filters_.CacheKey();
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

// A key that is over its limit gets 429 before a large body is received or any body is decompressed. For a small one
// the check would cost more than it saves.
Rejected Exchange::Coordinator::PrecheckHeaders(const http::Head& head) {
  constexpr uint64_t kSmallBytes = 64 * 1024;
  if (!request_.compressed() && head.body != http::Head::Body::kChunked && head.content_length <= kSmallBytes) {
    return std::nullopt;
  }
  const bool spends_tokens = request_.metering() != routes::Metering::kFree && context_.cache == nullptr;
  Rejected rejected = admission_.PrecheckEarly(spends_tokens, settlement_.reservation(), record());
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
    Await(Phase::kBackoff, admission::Admission::kReserveAgain);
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
