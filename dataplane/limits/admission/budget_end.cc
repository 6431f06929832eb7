// Charges: budgets near their end, where the keeper decides (dataplane/limits/ledger/holds.h).
#include "dataplane/limits/admission/budget_end.h"

#include <algorithm>

namespace aurora::charges {
namespace {

constexpr int64_t kCacheableTokensMin = 1024;  // Providers cache no shorter prompt.

int64_t MicroUsdAbove(int64_t nano_usd) {
  return std::min((nano_usd + 999) / 1000, quota::kUnitsMax);
}

}  // namespace

void EstimateCost(Hold& hold, const model::Price& price, model::TokenCounts usual, int64_t output_max) {
  usual.output = output_max > 0 ? std::min(usual.output, output_max) : usual.output;
  hold.booked.nano_usd = model::CostOf(price, usual);

  // Nothing that this loop has learned goes into the least cost, so that all nodes compute the same.
  model::TokenCounts prompt;
  prompt.input = static_cast<int64_t>(quota::Estimate::FromBytes(hold.prompt_bytes));
  prompt.cached_input = prompt.input >= kCacheableTokensMin ? prompt.input : 0;
  hold.least_nano_usd = model::CostOf(price, prompt);

  usual.cached_input = 0;
  usual.output = std::max(usual.output, output_max);
  hold.most_nano_usd = model::CostOf(price, usual);
}

void RequireWhole(Hold& hold, int64_t nano_usd) {
  hold.booked.nano_usd = hold.least_nano_usd = hold.most_nano_usd = nano_usd;
  for (size_t i = 0; i < hold.bookings.size(); ++i) {
    if (hold.limits[i]->unit == model::LimitUnit::kMicroUsd) {
      hold.bookings[i].units = MicroUsdAbove(nano_usd);
    }
  }
}

quota::CostRange RangeOf(const Hold& hold, size_t index) {
  const model::CountedLimit& limit = *hold.limits[index];
  const int64_t estimate = hold.bookings[index].units;
  if (limit.unit != model::LimitUnit::kMicroUsd || estimate <= 0) {
    return {};
  }

  int64_t least = std::max<int64_t>(MicroUsdAbove(hold.least_nano_usd), 1);
  if (limit.max == 0) {
    least = estimate;  // A hub knows the instance of such a budget with a maximum of 1.
  } else if (!limit.model_budget().empty() && estimate == 1) {
    return {1, 1};  // It only has to be unspent. The request's own costs are those of another model.
  } else if (!limit.model_budget().empty()) {
    least = std::min(least, estimate);  // The estimate may be that of a cheaper fallback.
  }
  return {least, std::max({least, estimate, MicroUsdAbove(hold.most_nano_usd)}), hold.guessed};
}

bool IsHeldByJobs(const Hold& hold, size_t index, int64_t rest) {
  const model::CountedLimit& budget = *hold.limits[index];
  const int64_t held = budget.max - budget.imported() - budget.ledger_max();
  const int64_t least = RangeOf(hold, index).least;
  return held > 0 && least > 0 && rest + held >= least;
}

int64_t Charges::UnsettledRestOf(const model::CountedLimit& budget) {
  int64_t rest = words_[budget.place].Unspent();
  keeper_.WithLedger([&](quota::Keeper& keeper, const quota::Moment&) {
    rest = quota::UnsettledRest(keeper, budget.id, budget.place);
  });
  return rest;
}

// `retry_after` is set only if the keeper has rejected the request.
quota::Verdict Charges::AdmitHere(Hold& hold, Duration& retry_after) {
  hold.holds.clear();
  for (size_t i = 0; i < hold.bookings.size(); ++i) {
    if (const quota::CostRange range = RangeOf(hold, i);
        !quota::IsFarFromEnd(range, words_[hold.bookings[i].limit].LeftNow())) [[unlikely]] {
      hold.holds.resize(hold.bookings.size());
      hold.holds[i] = {.budget = hold.limits[i]->id, .range = range};
    }
  }

  std::optional<quota::Verdict> verdict;
  if (!hold.holds.empty()) [[unlikely]] {
    keeper_.WithLedger([&](quota::Keeper& keeper, const quota::Moment& now) {
      using Kind = quota::Verdict::Kind;
      verdict = quota::AdmitWithHolds(keeper, now, admission_, hold.bookings, hold.holds);
      const int64_t least = hold.holds[verdict->booking].range.least;
      if (least > 0 && (verdict->kind == Kind::kLimit || verdict->kind == Kind::kAside)) {
        retry_after = keeper.RetryAfter(now, hold.bookings[verdict->booking].limit, least);
      }
    });
  }
  return verdict.has_value() ? *verdict : admission_.Admit(hold.bookings);
}

// What running requests hold is no reason to reject yet, because Admit may wait for it.
Refusal Charges::ForeseeBudget(const Hold& hold, size_t index) {
  const model::CountedLimit& budget = *hold.limits[index];
  const int64_t least = RangeOf(hold, index).least;
  const quota::Word& word = words_[budget.place];
  if (least == 0 || word.LeftNow() >= word.BeyondRefunds(least)) {
    return {};
  }

  int64_t rest = word.Unspent();
  Duration retry_after;
  keeper_.WithLedger([&](quota::Keeper& keeper, const quota::Moment& now) {
    rest = quota::UnsettledRest(keeper, budget.id, budget.place);
    retry_after = keeper.RetryAfter(now, budget.place, least);
  });
  if (rest < least) {
    return {
        .limit = &budget, .retry_after = retry_after, .least = least, .held_by_jobs = IsHeldByJobs(hold, index, rest)};
  }
  const bool set_aside = word.LeftNow() < least && word.Unspent() >= least;
  return set_aside ? Refusal{.limit = &budget, .retry_after = retry_after, .set_aside = true} : Refusal();
}

void Charges::NoteRejection(const Refusal& refusal) {
  if (refusal.least == 0) {
    return;
  }
  keeper_.WithLedger([&refusal](quota::Keeper& keeper, const quota::Moment& now) {
    const model::CountedLimit& budget = *refusal.limit;
    quota::NoteRejection(keeper, now, budget.id, refusal.least, quota::UnsettledRest(keeper, budget.id, budget.place));
  });
}

int64_t Charges::HeldByOthers(const Hold& hold, size_t index) {
  int64_t held = 0;
  keeper_.WithLedger(
      [&](quota::Keeper& keeper, const quota::Moment&) { held = quota::HeldOf(keeper, hold.limits[index]->id); });
  return std::max<int64_t>(held - (hold.holds.empty() ? 0 : hold.holds[index].estimate), 0);
}

quota::BudgetState Charges::StateOf(const model::CountedLimit& budget, std::optional<int64_t> unspent) const {
  quota::BudgetState state = quota::BudgetState::kOk;
  keeper_.WithLedger([&](quota::Keeper& keeper, const quota::Moment& now) {
    keeper.Collect(budget.place);
    state =
        quota::StateOfBudget(keeper, now, {budget.id, budget.max}, unspent.value_or(words_[budget.place].Unspent()));
  });
  return state;
}

}  // namespace aurora::charges
