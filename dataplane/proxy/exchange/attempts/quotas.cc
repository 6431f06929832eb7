#include "dataplane/proxy/exchange/attempts/quotas.h"

#include <algorithm>
#include <utility>

#include "dataplane/http/payload/conversation.h"
#include "dataplane/proxy/exchange/state/upstream.h"
#include "dataplane/routing/capacity/spec.h"

namespace aurora::exchange {

using capacity::Waiter;

// Files, batches and token counts have quotas of their own.
bool Quotas::Apply() const {
  return context_.capacity != nullptr && client_.request.metering() != routes::Metering::kFree &&
         !attempts_.targets().by_account();
}

[[gnu::flatten]] capacity::QuotaSpec Quotas::SpecOf(Choice choice, uint64_t target_id) const {
  const model::Catalog& catalog = client_.catalog();
  const routing::Candidate& candidate = attempts_.route().candidates[choice.target];
  const model::Provider& provider = catalog.providers[candidate.provider];
  const model::Model* const listed = candidate.model == routing::kNoModel ? nullptr : &catalog.models[candidate.model];
  return capacity::SpecOf(
      *context_.capacity, catalog, context_.pools.get(),
      {provider, choice.credential < 0 ? nullptr : &provider.credentials[static_cast<uint8_t>(choice.credential)],
       listed,
       listed != nullptr        ? listed->id
       : client_.request.held() ? routing::ModelName(catalog, candidate, client_.request.model())
                                : client_.record().model.view(),
       target_id, attempts_.route().requester.caller});
}

Waiter::Option Quotas::OptionOf(Choice choice) const {
  const Targets& targets = attempts_.targets();
  const capacity::QuotaSpec spec = SpecOf(choice, targets.IdAt(choice.target));
  const model::AliasTarget* const target = targets.route().AliasTargetAt(choice.target);
  const bool has_default = client_.request.max_tokens() == 0 && target != nullptr && target->defaults.has_value();
  return {spec,
          {.type = targets.ProviderAt(choice.target).type,
           .input = static_cast<double>(client_.settlement.prompt_tokens()),
           .max_tokens = static_cast<double>(has_default ? target->defaults->max_tokens : client_.request.max_tokens()),
           .output_weight = spec.capacity == nullptr ? 1 : spec.capacity->output_weight,
           .flow = capacity::FlowOf(client_.admission.key()),
           .caller = health::CallerOf(client_.admission.key(), client_.record().user_path.view()),
           .cacheable = client_.request.body().size() >= llm::kCachedBytesMin}};
}

void Quotas::Place() {
  routing::Route& route = attempts_.mutable_route();
  if (!route.requester.cached || context_.capacity == nullptr) {
    return;
  }
  if (const auto options = attempts_.targets().Equals(context_, client_.request.stream()); !options.empty()) {
    const uint64_t conversation = health::IdBelow(route.requester.conversation, route.alias->stored().name);
    size_t index = 0;
    context_.capacity->With(
        [&](capacity::Pacer& pacer, Instant now) { index = pacer.Place(conversation, options, now); });
    std::rotate(route.candidates.begin(), route.candidates.begin() + index, route.candidates.begin() + index + 1);
  }
}

bool Quotas::TakeRoom(std::unique_ptr<capacity::Permit>& permit) {
  if (!Apply()) {
    return true;
  }
  const Choice choice = attempts_.latest().choice;
  const capacity::QuotaSpec spec = SpecOf(choice, attempts_.latest().target_id);
  capacity::Scheduler& scheduler = *context_.capacity;
  if (routing_.queued != nullptr) [[unlikely]] {
    permit = std::move(std::exchange(routing_.queued, nullptr)->permit);
  } else if (capacity::Gate* const gate = scheduler.FindGate(spec.id);
             spec.stated() || (gate != nullptr && QueueTime(choice) > Duration())) [[unlikely]] {
    permit = gate == nullptr ? nullptr : capacity::Permit::TryTake(scheduler, *gate, spec, OptionOf(choice).demand);
    if (permit == nullptr) {
      return false;
    }
  }
  scheduler.traffic().Sent(spec.id, context_.now);
  if (spec.stated()) [[unlikely]] {
    scheduler.traffic().Sent(spec.OfModel(attempts_.latest().target_id).id, context_.now);
  }
  return true;
}

void Quotas::OpenQueue(std::span<const Choice> choices) {
  routing_.queued = std::make_unique<Queued>();
  std::vector<Waiter::Option>& options = routing_.queued->options;
  for (const Choice choice : choices) {
    const Waiter::Option option = OptionOf(choice);
    if (std::ranges::none_of(options, [&option](const auto& other) { return other.spec.id == option.spec.id; })) {
      options.push_back(option);
      routing_.queued->choices.push_back(choice);
    }
  }
}

void Quotas::TakeTicket(size_t choices, Duration patience, bool may_be_last_resort) {
  Queued& queued = *routing_.queued;
  Waiter waiter{.person = health::IdBelow(0, client_.record().user_path.view()),
                .arrived = context_.now - client_.request.age(),
                .deadline = context_.now + patience,
                .bytes = client_.lease.bytes(),
                .fresh = attempts_.requeues() == 0,
                .last_resort = choices == queued.choices.size() && may_be_last_resort};
  waiter.options.assign(queued.options.begin(), queued.options.begin() + static_cast<ptrdiff_t>(choices));
  if (admission::Reservation& reservation = client_.settlement.reservation(); reservation.held()) {
    for (const model::CountedLimit* const limit : reservation.hold().limits) {
      if (limit->unit == model::LimitUnit::kRunning) {
        waiter.slots.push_back({limit->id, limit->max});
      }
    }
  }
  queued.since = context_.now;
  queued.ticket.emplace(*context_.capacity, std::move(waiter));
}

bool Quotas::Redeem() {
  Queued& queued = *routing_.queued;
  const Waiter& waiter = queued.ticket->waiter();
  if (queued.ticket->queued()) {
    client_.record().queue_ms += static_cast<uint32_t>((context_.now - queued.since).millis());
    client_.record().queue_cause = waiter.cause;
  }
  queued.permit = queued.ticket->Redeem();
  if (waiter.state == Waiter::State::kGranted) {
    queued.granted = queued.choices[waiter.granted];
  }
  return queued.granted.has_value();
}

void Quotas::LeaveQueue() {
  Redeem();
  routing_.queued.reset();
}

bool Quotas::ReserveElsewhere() {
  const Choice own = attempts_.latest().choice;
  std::vector<Choice> choices = attempts_.targets().Alternatives(context_, own);
  std::erase_if(choices, [own](Choice choice) { return choice.target == own.target; });
  if (choices.empty() || !Apply()) {
    return false;
  }
  OpenQueue(choices);
  TakeTicket(routing_.queued->choices.size(), Duration(), /*may_be_last_resort=*/false);
  if (!Redeem()) {
    routing_.queued.reset();
  }
  return routing_.queued != nullptr;
}

llm::FailureClass Quotas::OnResponse(capacity::Permit* permit, const http::Head& head, llm::FailureClass in_body,
                                     std::string_view body) {
  if (permit != nullptr && head.status >= 400) [[unlikely]] {
    permit->OnError();
  }
  if (attempts_.provider()->client_credential) [[unlikely]] {
    if (permit != nullptr && head.status < 300) {
      permit->OnAccepted();
    }
    return in_body;  // the quota of one client's account says nothing about the others
  }

  const bool is_limited =
      in_body == llm::FailureClass::kNone ? head.status == 429 : in_body == llm::FailureClass::kRateLimited;
  if (is_limited && Apply()) [[unlikely]] {
    return OnObjection(permit, head, body);
  }
  if (permit != nullptr && head.status < 300) [[unlikely]] {
    permit->OnAccepted();
    permit->OnSignals(capacity::ReadSignals(head));
  } else if (head.status < 300 && capacity::MayHaveSignals(head) && Apply()) {
    const Choice choice = attempts_.latest().choice;
    if (const capacity::Signals signals = capacity::ReadSignals(head);
        signals.scarce() && QueueTime(choice) > Duration()) {
      const capacity::QuotaSpec spec = OptionOf(choice).spec;
      context_.capacity->With([&](capacity::Pacer& pacer, Instant now) { pacer.OnScarce(spec, signals, now); });
    }
  }
  return in_body;
}

void Quotas::OnProgress(Attempt& attempt, bool is_previewed) {
  if (!attempt.permit->awaits_input()) {
    return;
  }
  model::TokenCounts tokens = attempt.relay.reported_tokens();
  // Anthropic reports it in the opening event, which may be held for as long as the model is silent.
  if (is_previewed && attempt.preview.held_bytes() <= llm::kErrorBytesMax) {
    llm::UsageMeter meter;
    memory::BodyBuffer rest;
    meter.ReadPart(attempt.preview.accepted_bytes(), rest, *context_.buffers, tokens);
    meter.End(rest, tokens);
  }
  if (tokens.input > 0) {
    attempt.permit->OnInput(tokens);
  }
}

llm::FailureClass Quotas::OnObjection(capacity::Permit* permit, const http::Head& head, std::string_view body) {
  Attempts::Latest& latest = attempts_.latest();
  const Waiter::Option option = OptionOf(latest.choice);
  const capacity::Signals signals = capacity::ReadSignals(head);
  const capacity::Amounts cost = capacity::ReservedFor(option.demand, option.demand.input, 0);
  const bool may_be_cached = option.demand.uncertain() && attempts_.requeues() == 0;
  if (!may_be_cached && (signals.TooSmallFor(cost) || option.spec.TooSmallFor(cost))) {
    return llm::FailureClass::kOversized;
  }
  if (QueueTime(latest.choice) == Duration()) {
    return llm::FailureClass::kRateLimited;
  }

  const Duration left = QueueTime(latest.choice) - Duration::Millis(client_.record().queue_ms);
  const Duration pause = PauseOf429(head, body, context_.unix_us, left);
  const capacity::QuotaSpec spec =
      pause > capacity::Throttle::kShortPause ? option.spec.OfModel(latest.target_id) : option.spec;
  const capacity::Objection objection{.sent = latest.begun,
                                      .pause = pause > Duration() ? std::optional(pause) : std::nullopt,
                                      .probe = permit != nullptr && permit->quota() == spec.id && permit->TakeProbe(),
                                      .caller = option.demand.caller};
  capacity::Judgement judgement;
  context_.capacity->With(
      [&](capacity::Pacer& pacer, Instant now) { judgement = pacer.OnObjection(spec, objection, signals, now); });

  if (const model::Credential* const credential = attempts_.credential(); credential != nullptr && !judgement.stray) {
    const Duration asked = objection.pause ? std::min(pause, kUnprobedMax) : latest.provider->resilience.cooldown;
    const Duration cooldown = objection.probe ? asked : std::min(asked, capacity::Throttle::kShortPause);
    context_.health->CoolModel(credential->slot, latest.target_id, context_.now, context_.now + cooldown,
                               judgement.suspect);
  }

  // Attempts decides from these whether the request waits for this target.
  latest.paced = true;
  latest.stray = !judgement.closed;
  latest.pause_ms = static_cast<uint32_t>(pause.millis());
  const bool repeated = objection.pause.has_value() && attempts_.requeues() >= kSdkRetries;
  // Without a pause, there must be time for the next probe, or the client would not get the provider's own error.
  const Duration next = attempts_.requeues() == 0 ? capacity::Throttle::kReviewTime : capacity::Throttle::kShortPause;
  latest.may_queue = judgement.hopeful && !repeated && objection.pause.value_or(next) < left;
  if (!judgement.hopeful && repeated && pause < QueueTime(latest.choice)) {
    client_.response.ForbidRetry();  // it would only repeat what has been tried here
  }
  return llm::FailureClass::kRateLimited;
}

}  // namespace aurora::exchange
