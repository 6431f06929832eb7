#include "dataplane/limits/admission/charges.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "dataplane/limits/admission/budget_end.h"
#include "dataplane/limits/admission/budgets.h"
#include "dataplane/limits/admission/hub.h"
#include "dataplane/limits/admission/session_caps.h"

namespace aurora::charges {
namespace {

constexpr int64_t kNanoPerMicro = 1000;
constexpr size_t kUnusedMax = 1024;
constexpr int64_t kGuessPart = 8;
// In a claim, a maximum of 0 means that the limit is no instance. So an instance of a budget of 0 claims this one.
constexpr int64_t kClaimedMaxOfZero = 1;
constexpr int64_t kTrustedCachePer1024 = 992;
constexpr Duration kUnconfirmedRetry = Duration::Millis(200);
// How long a request waits for running ones to release a budget, and when its client should try again after that.
constexpr Duration kHeldWait = Duration::Seconds(1);
constexpr Duration kHeldRetry = Duration::Seconds(5);

int64_t Units(const model::CountedLimit& limit, const Cost& cost) {
  switch (limit.unit) {
    case model::LimitUnit::kTokens:
      return cost.tokens;
    case model::LimitUnit::kMicroUsd:
      return (cost.nano_usd + kNanoPerMicro - 1) / kNanoPerMicro;
    case model::LimitUnit::kRequests:
    case model::LimitUnit::kRunning:
      break;
  }
  return 1;
}

bool IsCost(const model::CountedLimit& limit) {
  return limit.unit == model::LimitUnit::kTokens || limit.unit == model::LimitUnit::kMicroUsd;
}

void Book(const model::CountedLimit& limit, Hold& hold) {
  hold.limits.push_back(&limit);
  hold.bookings.push_back({.limit = limit.place, .running = limit.unit == model::LimitUnit::kRunning});
}

void Add(const model::CountedLimits& limits, bool budgets, Hold& hold) {
  for (const model::CountedLimit& limit : limits) {
    if (budgets || limit.unit != model::LimitUnit::kMicroUsd) {
      Book(limit, hold);
    }
  }
}

// A model budget is charged only if one of its models has served the request.
int64_t UnitsCharged(const Hold& hold, const model::CountedLimit& limit, const Cost& cost) {
  if (hold.by_model && hold.record != nullptr &&
      !CountsModel(limit, hold.record->provider.view(), hold.record->model.view())) [[unlikely]] {
    return 0;
  }
  return Units(limit, cost);
}

// Returns what the request still holds of its session, and counts its cost.
void LeaveSession(Keeper& keeper, Hold& hold, int64_t nano_usd) {
  const SessionHold& session = hold.session;
  hold.capped = false;
  if (session.taken || (nano_usd > 0 && session.requires_id == nullptr)) {
    const agent_sessions::Amount held{hold.admitted ? 0 : 1, session.micro_usd};
    keeper.sessions()->Release({session.key, session.id}, session.taken ? held : agent_sessions::Amount(),
                               {.micro_usd = (nano_usd + kNanoPerMicro - 1) / kNanoPerMicro});
  }
}

// Returns what a request reserves if its estimate exceeds the whole limit. `known`: the part that is no guess.
int64_t UnitsBeyondLimit(const model::CountedLimit& limit, int64_t known) {
  return std::max(limit.max == 0 ? kClaimedMaxOfZero + 1 : limit.max / kGuessPart, known);
}

int PercentSpent(const model::CountedLimit& limit, int64_t unspent) {
  if (limit.max == 0) {
    return 100;
  }
  return static_cast<int>((limit.max - std::max<int64_t>(unspent, 0)) * 100 / limit.max);
}

std::vector<remote::Part> PartsOf(const Hold& hold, bool counted) {
  std::vector<remote::Part> parts;
  for (size_t i = 0; i < hold.bookings.size(); ++i) {
    const model::CountedLimit& limit = *hold.limits[i];
    const int64_t units = hold.bookings[i].units;
    const int64_t max = limit.instance ? std::max(limit.ledger_max(), kClaimedMaxOfZero) : 0;
    parts.push_back({limit.id, units, counted ? units : 0, max, RangeOf(hold, i)});
  }
  return parts;
}

Refusal HeldBy(const model::CountedLimit* budget, Hold& hold) {
  hold.confirmation_time = kHeldWait;
  return {.limit = budget, .retry_after = kHeldRetry, .held = true};
}

void TellHub(const Hold& hold, bool end) {
  std::vector<int64_t> units;
  units.reserve(hold.bookings.size());
  for (const quota::Booking& booking : hold.bookings) {
    units.push_back(booking.units);
  }
  hold.hub->Update(hold.ticket, units, end);
}

}  // namespace

model::TokenCounts Charges::Usual::TokensOf(uint64_t prompt_bytes) const {
  model::TokenCounts tokens;
  tokens.input = static_cast<int64_t>(prompt_bytes * tokens_per_kib / 1024);
  tokens.cached_input = tokens.input * cached_per_1024 / 1024;
  tokens.output = static_cast<int64_t>(answer.Mean());
  return tokens;
}

void Charges::Usual::Learn(uint64_t prompt_bytes, const Cost& cost, uint64_t answer_tokens) {
  answer.Learn(answer_tokens);
  const int64_t prompt = cost.tokens - static_cast<int64_t>(answer_tokens);
  if (prompt <= 0 || prompt_bytes == 0) {
    return;
  }
  const uint64_t seen = static_cast<uint64_t>(prompt) * 1024 / prompt_bytes;
  tokens_per_kib = static_cast<uint16_t>((tokens_per_kib * uint64_t{7} + std::min<uint64_t>(seen, 4096)) / 8);

  // The estimate stays in a budget if this node is killed, so it should be near the cost and not below it. It counts
  // on a little less than was cached, and a miss lowers that at once.
  const int64_t cached = std::clamp<int64_t>(cost.cached_tokens, 0, prompt) * kTrustedCachePer1024 / prompt;
  cached_per_1024 = static_cast<uint16_t>(std::min(cached, (cached_per_1024 + cached) / 2));
}

Hold* Charges::Begin(const model::Snapshot& snapshot, const model::AuthKey& key, bool budgets, Person person) {
  std::unique_ptr<Hold> hold;
  if (unused_.empty()) {
    hold = std::make_unique<Hold>();
  } else {
    hold = std::move(unused_.back());
    unused_.pop_back();
  }
  hold->record = person.record;
  hold->least_nano_usd = hold->most_nano_usd = 0;
  hold->guessed = hold->retryable = false;
  Add(key.counted, budgets, *hold);
  if (const model::SharedLimits* shared = snapshot.shared_limits.get(); shared != nullptr) {
    if (const auto own = shared->by_key.find(key.id); own != shared->by_key.end()) {
      Add(own->second, budgets, *hold);
    }
    const auto add = [&](const model::CountedLimit& limit, std::string_view child) {
      if (budgets || limit.unit != model::LimitUnit::kMicroUsd) {
        child.empty() ? Book(limit, *hold) : hold->instances.push_back(InstanceOf(*shared, limit, child));
      }
    };
    model::ForEachCovering(*shared, person.path.empty() ? key.user_path : person.path, !person.pending, add);
    if (!hold->instances.empty()) [[unlikely]] {
      AddInstances(*hold);
    }
    hold->by_model = shared->model_budgets;
    if (!shared->session_caps.empty() && person.record != nullptr) [[unlikely]] {
      hold->capped = keeper_.sessions() != nullptr && FindSession(*shared, *person.record, budgets, hold->session);
    }
  }
  if (hold->bookings.empty() && !hold->crowded && !hold->capped) {
    unused_.push_back(std::move(hold));
    return nullptr;
  }
  return hold.release();
}

void Charges::AddInstances(Hold& hold) {
  hold.crowded = !keeper_.Pin(hold.instances);
  if (hold.crowded) {
    return;
  }
  for (const model::CountedLimit& instance : hold.instances) {
    Book(instance, hold);
    hold.unspent.push_back(words_[instance.place].Unspent());
  }
}

// No node knows all children of a path, so the request that crosses a threshold reports it.
void Charges::AlertInstances(const Hold& hold, const Cost& cost) {
  const size_t first = hold.limits.size() - hold.unspent.size();
  for (size_t i = first; i < hold.limits.size(); ++i) {
    const model::CountedLimit& limit = *hold.limits[i];
    if (limit.unit != model::LimitUnit::kMicroUsd || (hold.hub != nullptr && i >= hold.left.size())) {
      continue;
    }
    const int64_t booked = hold.bookings[i].units;
    const int64_t before = hold.hub == nullptr ? hold.unspent[i - first] : hold.left[i] + booked;
    if (hold.hub == nullptr && words_[limit.place].Unspent() + booked > before) {
      keeper_.AwaitCollection();  // Either others were refunded, or this request's own estimate is missing.
    }
    const int64_t others = hold.hub == nullptr ? words_[limit.place].Unspent() + booked : before;
    const int was = PercentSpent(limit, before);
    const int64_t after = others - UnitsCharged(hold, limit, cost);
    const int percent = PercentSpent(limit, after > 0 ? after : after + HeldByOthers(hold, i));
    if ((was < 100 && percent == 100) || (was < limit.alert_percent && percent >= limit.alert_percent)) {
      keeper_.Alert(limit, percent);
    }
  }
}

// NOLINTNEXTLINE(readability-function-size): it has one parameter more than the linter allows.
void Charges::Estimate(Hold& hold, const model::AuthKey& key, uint32_t model_slot, uint64_t prompt_bytes,
                       bool has_tokens, const model::Price* price, int64_t output_max) {
  hold.booked = {};
  hold.least_nano_usd = hold.most_nano_usd = 0;
  hold.prompt_bytes = prompt_bytes;
  Cost prompt;
  hold.session.counts = has_tokens;
  const auto is_cost = [](const model::CountedLimit* limit) { return IsCost(*limit); };
  if (has_tokens && (std::any_of(hold.limits.begin(), hold.limits.end(), is_cost) || hold.capped)) {
    if (usual_ == nullptr) {
      usual_ = std::make_unique<std::array<Usual, kEstimates>>();
      last_costs_ = std::make_unique<std::array<LastCost, kEstimates>>();
    }
    const size_t key_hash = std::hash<std::string_view>()(key.id);
    hold.estimate = static_cast<uint32_t>((key_hash + model_slot * size_t{31}) % kEstimates);
    model::TokenCounts tokens = (*usual_)[hold.estimate].TokensOf(prompt_bytes);
    hold.booked.tokens = tokens.input + tokens.output;
    hold.guessed = (*usual_)[hold.estimate].answer.guessed();
    if (price != nullptr) {
      EstimateCost(hold, *price, tokens, output_max);
    }
    if (hold.booked.nano_usd > 0) {
      (*last_costs_)[key_hash % kEstimates] = {key_hash, hold.booked.nano_usd};
    }
    tokens.output = 0;
    prompt = {tokens.input, price == nullptr ? 0 : model::CostOf(*price, tokens)};
  }
  for (size_t i = 0; i < hold.bookings.size(); ++i) {
    const model::CountedLimit& limit = *hold.limits[i];
    hold.bookings[i].units = Units(limit, hold.booked);
    if (IsCost(limit) && hold.bookings[i].units > limit.max) {
      // What the answer costs is a guess. With one above the whole limit no request would ever be admitted, and no
      // answer would put the guess right. A part of the limit leaves room for the next request, as what was booked too
      // much comes back only a moment after the answer.
      hold.bookings[i].units = UnitsBeyondLimit(limit, Units(limit, prompt));
    }
  }
}

int64_t Charges::EstimateFor(const Hold& hold, const model::CountedLimit& budget, const model::Price* price) const {
  if (price == nullptr || usual_ == nullptr) {
    return 0;
  }
  model::TokenCounts tokens = (*usual_)[hold.estimate].TokensOf(hold.prompt_bytes);
  const int64_t units = Units(budget, {0, model::CostOf(*price, tokens)});
  tokens.output = 0;
  const int64_t prompt = Units(budget, {0, model::CostOf(*price, tokens)});
  return units > budget.max ? UnitsBeyondLimit(budget, prompt) : units;
}

void ReserveOfZeroBudgets(Hold& hold) {
  for (size_t i = 0; i < hold.bookings.size(); ++i) {
    if (const model::CountedLimit& limit = *hold.limits[i];
        limit.unit == model::LimitUnit::kMicroUsd && limit.max == 0) {
      hold.bookings[i].units = UnitsBeyondLimit(limit, 1);
    }
  }
}

void RequireUnspent(Hold& hold, size_t index) {
  const model::CountedLimit& budget = *hold.limits[index];
  int64_t& units = hold.bookings[index].units;
  units = std::max<int64_t>(units, budget.max == 0 ? UnitsBeyondLimit(budget, 1) : 1);
}

void Charges::EstimateUnpriced(Hold& hold, const model::AuthKey& key) {
  if (hold.booked.nano_usd > 0 || last_costs_ == nullptr) {
    return;
  }
  const size_t key_hash = std::hash<std::string_view>()(key.id);
  const LastCost& last = (*last_costs_)[key_hash % kEstimates];
  hold.booked.nano_usd = last.key == key_hash ? last.nano_usd : 1;
  for (size_t i = 0; i < hold.bookings.size(); ++i) {
    if (const model::CountedLimit& limit = *hold.limits[i]; limit.unit == model::LimitUnit::kMicroUsd) {
      const int64_t units = Units(limit, hold.booked);
      hold.bookings[i].units = units > limit.max ? UnitsBeyondLimit(limit, 1) : units;
    }
  }
}

// Until the verdict has come, the request waits as it does for confirmations.
Refusal Charges::AdmitAtHub(Hold& hold) {
  using Kind = remote::Grant::Kind;
  if (hold.ticket == 0) {
    hold.ticket = hold.hub->Ask(PartsOf(hold, false));
  }
  std::optional<remote::Grant> grant = hold.hub->TakeVerdict(hold.ticket);
  if (!grant.has_value()) {
    return {.limit = hold.limits.front(), .unconfirmed = true, .retry_after = kUnconfirmedRetry};
  }
  hold.left = std::move(grant->left);
  hold.admitted = grant->kind == Kind::kAdmitted;
  if (hold.admitted) {
    return {};
  }
  hold.ticket = 0;
  if (grant->kind == Kind::kHeld) {
    return HeldBy(hold.limits[std::min(grant->position, hold.limits.size() - 1)], hold);
  }
  hold.confirmation_time = grant->kind == Kind::kUnconfirmed ? grant->retry_after : Duration();
  return {.limit = hold.limits[std::min(grant->position, hold.limits.size() - 1)],
          .unconfirmed = grant->kind == Kind::kUnconfirmed,
          .retry_after = grant->kind == Kind::kUnconfirmed ? kUnconfirmedRetry : grant->retry_after,
          .set_aside = grant->kind == Kind::kSetAside,
          .no_hub = grant->kind == Kind::kNoHub,
          .held_by_jobs = grant->kind == Kind::kExhausted &&
                          grant->position < std::min(hold.limits.size(), hold.left.size()) &&
                          IsHeldByJobs(hold, grant->position, hold.left[grant->position])};
}

void Charges::AwaitVerdict(const Hold& hold, std::function<void()> done) {
  hold.hub->Watch(hold.ticket, [this, done = std::move(done)] { options_.post(done); });
}

// This node has become a leaf while the request ran, or the cost has no request.
void Charges::MoveToHub(Hold& hold, Hub& hub) {
  hold.hub = &hub;
  hold.ticket = hub.Adopt(PartsOf(hold, true));
  for (quota::Booking booking : hold.bookings) {
    if (booking.running) {
      admission_.Release(booking);
    }
  }
}

Refusal Charges::Admit(Hold& hold) {
  const Refusal refusal = hold.capped ? AdmitInSession(hold) : AdmitInLedger(hold);
  hold.retryable = refusal.held || refusal.unconfirmed || refusal.set_aside || refusal.held_by_jobs;
  return refusal;
}

Refusal Charges::AdmitInLedger(Hold& hold) {
  if (hold.crowded) [[unlikely]] {
    return {.limit = &hold.instances.front(), .retry_after = {}, .crowded = true};
  }
  if (hold.ticket == 0) {
    hold.hub = keeper_.hub();
  }
  if (hold.hub != nullptr) [[unlikely]] {
    return AdmitAtHub(hold);
  }
  if (!keeper_.ready()) {
    return {.limit = hold.limits.front(), .unconfirmed = true, .retry_after = kUnconfirmedRetry};
  }
  Refusal refusal;
  const quota::Verdict verdict = AdmitHere(hold, refusal.retry_after);
  if (verdict.wake) {
    keeper_.Wake();
  }
  if (verdict.kind == quota::Verdict::Kind::kAdmitted) {
    hold.admitted = true;
    return {};
  }
  refusal.limit = hold.limits[verdict.booking];
  if (verdict.kind == quota::Verdict::Kind::kHeld) {
    return HeldBy(refusal.limit, hold);
  }
  refusal.unconfirmed = verdict.kind == quota::Verdict::Kind::kUnconfirmed;
  refusal.set_aside = verdict.kind == quota::Verdict::Kind::kAside;
  refusal.held_by_jobs = verdict.kind == quota::Verdict::Kind::kLimit && refusal.limit->held_by_jobs() > 0 &&
                         IsHeldByJobs(hold, verdict.booking, UnsettledRestOf(*refusal.limit));
  if (refusal.unconfirmed) {
    keeper_.Wake();  // its next frame asks the others for an answer at once
    refusal.retry_after = kUnconfirmedRetry;
    hold.confirmation_time = keeper_.ConfirmationTime();
  } else if (refusal.retry_after == Duration()) {
    const quota::Booking& booking = hold.bookings[verdict.booking];
    refusal.retry_after = keeper_.RetryAfter(booking.limit, booking.units);
  }
  return refusal;
}

Refusal Charges::Foresee(const Hold& hold) {
  for (size_t i = 0; i < hold.bookings.size(); ++i) {
    const quota::Booking& booking = hold.bookings[i];
    const quota::Word& word = words_[booking.limit];
    const int64_t needed = word.BeyondRefunds(booking.units);
    if (hold.limits[i]->unit == model::LimitUnit::kMicroUsd) {
      if (const Refusal refusal = keeper_.hub() == nullptr ? ForeseeBudget(hold, i) : Refusal();
          refusal.limit != nullptr) {
        return refusal;
      }
    } else if (booking.units > 0 && word.LeftNow() < needed && keeper_.hub() == nullptr) {
      return {.limit = hold.limits[i],
              .retry_after = keeper_.RetryAfter(booking.limit, booking.units),
              .set_aside = word.Unspent() >= needed};
    }
  }
  return hold.capped && hold.session.counts ? ReserveInSession(*keeper_.sessions(), hold.session, {}) : Refusal();
}

bool Charges::MayPark(Hold& hold, Instant now) const {
  if (hold.ticket != 0 || (hold.capped && hold.session.question != 0)) {
    return true;  // the hub's client has a deadline of its own
  }
  hold.parked_since = std::min(hold.parked_since, now);
  return options_.park > Duration() && now < hold.parked_since + options_.park + hold.confirmation_time;
}

void Charges::Settle(Hold& hold, const Cost& cost, Budgets budgets) {
  if (Hub* const hub = hold.hub == nullptr ? keeper_.hub() : nullptr; hub != nullptr && !hold.limits.empty())
      [[unlikely]] {
    MoveToHub(hold, *hub);
  }
  bool wake = false;
  for (size_t i = 0; i < hold.bookings.size(); ++i) {
    if (budgets == Budgets::kKeep && hold.limits[i]->unit == model::LimitUnit::kMicroUsd) {
      continue;
    }
    if (IsCost(*hold.limits[i]) && hold.hub != nullptr) {
      hold.bookings[i].units = UnitsCharged(hold, *hold.limits[i], cost);
    } else if (IsCost(*hold.limits[i])) {
      wake |= admission_.Settle(hold.bookings[i], UnitsCharged(hold, *hold.limits[i], cost));
    }
  }
  hold.booked = cost;
  if (wake) {
    keeper_.Wake();
  }
}

void Charges::Progress(Hold& hold, const Cost& cost) {
  if (hold.admitted && (cost.tokens > hold.booked.tokens || cost.nano_usd > hold.booked.nano_usd)) {
    Settle(hold, {std::max(cost.tokens, hold.booked.tokens), std::max(cost.nano_usd, hold.booked.nano_usd)},
           cost.nano_usd > hold.booked.nano_usd ? Budgets::kSettle : Budgets::kKeep);
    if (hold.hub != nullptr) {
      TellHub(hold, false);
    }
  }
}

void Charges::End(Hold* hold, const Cost& cost, uint64_t answer_tokens) {
  if (hold->admitted) {
    if (hold->capped) [[unlikely]] {
      LeaveSession(keeper_, *hold, cost.nano_usd);
    }
    if (!hold->instances.empty()) [[unlikely]] {
      AlertInstances(*hold, cost);
    }
    Settle(*hold, cost);
    if (usual_ != nullptr && answer_tokens > 0) {
      (*usual_)[hold->estimate].Learn(hold->prompt_bytes, cost, answer_tokens);
    }
  } else if (hold->hub != nullptr) {
    hold->bookings.clear();  // an admission that is still on its way is refunded
  }
  Release(hold);
}

void Charges::Spend(const model::Snapshot& snapshot, const model::AuthKey& key, bool budgets, const Cost& cost,
                    Person person) {
  if (Hold* const hold = Begin(snapshot, key, budgets, person); hold != nullptr) {
    if (hold->capped) {
      LeaveSession(keeper_, *hold, cost.nano_usd);
    }
    if (keeper_.hub() == nullptr) {
      AlertInstances(*hold, cost);
    }
    Settle(*hold, cost);
    Release(hold);
  }
}

void Charges::Cancel(Hold* hold) {
  if (hold->hub != nullptr) {
    hold->bookings.clear();
  } else if (hold->admitted) {
    for (size_t i = 0; i < hold->bookings.size(); ++i) {
      if (!hold->bookings[i].running) {
        (void)admission_.Settle(hold->bookings[i], 0);
      }
    }
  }
  Release(hold);
}

void Charges::Release(Hold* hold) {
  std::unique_ptr<Hold> owned(hold);
  if (owned->capped) [[unlikely]] {
    LeaveSession(keeper_, *owned, 0);
  }
  if (owned->hub != nullptr) [[unlikely]] {
    TellHub(*owned, true);
    owned->hub = nullptr;
    owned->ticket = 0;
    owned->left.clear();
  } else if (owned->admitted) {
    for (quota::Booking& booking : owned->bookings) {
      if (booking.running) {
        admission_.Release(booking);
      }
    }
  }
  if (!owned->holds.empty()) [[unlikely]] {
    keeper_.WithLedger([&](quota::Keeper& keeper, const quota::Moment&) { quota::ReleaseHolds(keeper, owned->holds); });
    owned->holds.clear();
  }
  if (!owned->instances.empty()) [[unlikely]] {
    if (!std::exchange(owned->crowded, false)) {
      keeper_.Unpin(owned->instances);
    }
    owned->instances.clear();
    owned->unspent.clear();
  }
  if (unused_.size() < kUnusedMax) {
    owned->bookings.clear();
    owned->limits.clear();
    owned->admitted = false;
    owned->confirmation_time = {};
    owned->parked_since = Instant::Never();
    owned->settle_at = {};
    unused_.push_back(std::move(owned));
  }
}

int64_t Charges::Left(const model::CountedLimit& limit) const {
  return std::max<int64_t>(0, words_[limit.place].LeftNow());
}

int64_t Charges::SetAside(const model::CountedLimit& limit) const {
  const quota::Word& word = words_[limit.place];
  return word.aside.load() == 0 ? 0 : std::max<int64_t>(0, word.Unspent() - Left(limit));
}

}  // namespace aurora::charges
