#include "dataplane/limits/ledger/holds.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "dataplane/limits/ledger/calendar.h"
#include "dataplane/limits/ledger/keeper.h"

namespace aurora::quota {
namespace {

constexpr int64_t kLastPartOfBudget = 10;
// While smaller requests are admitted, a rejection decides the state for this long.
constexpr int64_t kRejectionLastsS = 600;
// The cells that describe the latest rejection. Their version is its time.
constexpr NodeId kRejectedCost = kFolded + 101;
constexpr NodeId kRestAtRejection = kFolded + 103;

// No policy names the following limits. The first two count like concurrent requests, so they end with their node.
LimitId EstimatesIdOf(LimitId budget) {
  return MakeLimitId(budget * 0x9e37'79b9'7f4a'7c15, Window::kRunning);
}
LimitId MarginsIdOf(LimitId budget) {
  return MakeLimitId(budget * 0xc2b2'ae3d'27d4'eb4f, Window::kRunning);
}
LimitId RejectionIdOf(LimitId budget) {
  return MakeLimitId(budget ^ 0x1656'67b1'9e37'79f9, ScheduleOf(budget));
}

int64_t SecondsSince(const Total& cell, const Moment& now) {
  return now.unix_seconds - static_cast<int64_t>(cell.version / 1000);
}

bool IsRejecting(const Keeper& keeper, const Moment& now, LimitId budget, int64_t rest) {
  const std::optional<Total> cost = keeper.TotalOf(RejectionIdOf(budget), kRejectedCost);
  if (!cost.has_value() || cost->units <= rest) {
    return false;
  }
  const std::optional<Total> rest_then = keeper.TotalOf(RejectionIdOf(budget), kRestAtRejection);
  const bool none_admitted_since = rest_then.has_value() && rest_then->units == rest;
  return none_admitted_since || SecondsSince(*cost, now) < kRejectionLastsS;
}

// Whether the least cost fits beside the running requests. Requires: it fits without them.
Verdict::Kind JudgeBesideRunning(Keeper& keeper, const BudgetHold& hold, const Word& word) {
  const Keeper::Running margins = keeper.RunningOf(MarginsIdOf(hold.budget));
  const int64_t least = hold.range.least;
  const int64_t left = word.LeftNow();
  if (left < least && word.Unspent() >= least) {
    return Verdict::Kind::kAside;
  }
  if (left - margins.units < least) {
    return Verdict::Kind::kHeld;
  }
  return word.free.load() - margins.weighted < least ? Verdict::Kind::kUnconfirmed : Verdict::Kind::kAdmitted;
}

// A final rejection comes first, because waiting for another budget would not help.
Verdict JudgeBudgets(Keeper& keeper, const Moment& now, std::span<const Booking> bookings,
                     std::span<const BudgetHold> holds) {
  Verdict verdict;
  for (size_t i = 0; i < holds.size(); ++i) {
    const BudgetHold& hold = holds[i];
    if (hold.range.least == 0) {
      continue;
    }
    if (const int64_t rest = UnsettledRest(keeper, hold.budget, bookings[i].limit); rest < hold.range.least) {
      NoteRejection(keeper, now, hold.budget, hold.range.least, rest);
      return {.kind = Verdict::Kind::kLimit, .booking = i};
    }
    if (verdict.kind == Verdict::Kind::kAdmitted) {
      verdict = {.kind = JudgeBesideRunning(keeper, hold, keeper.words()[bookings[i].limit]), .booking = i};
    }
  }
  return verdict;
}

// What a request reserves beyond its estimate.
int64_t MarginOf(const BudgetHold& hold, const Word& word) {
  const int64_t left = word.LeftNow();
  const int64_t in_full = std::max<int64_t>(hold.range.most - hold.estimate, 0);
  if (left <= word.max.load() / kLastPartOfBudget) {
    return in_full;
  }

  // Agents set output limits far above their responses. Reserving those at all times would reject them without need.
  if (!hold.range.guessed && !IsCloseToEnd(hold.range, left)) {
    return 0;
  }
  // One request must not stop all others while the budget has room.
  return std::min(in_full, (left + 1) / 2);
}

}  // namespace

Verdict AdmitWithHolds(Keeper& keeper, const Moment& now, Admission& admission, std::span<Booking> bookings,
                       std::span<BudgetHold> holds) {
  Verdict verdict = JudgeBudgets(keeper, now, bookings, holds);
  if (verdict.kind != Verdict::Kind::kAdmitted) {
    if (verdict.kind == Verdict::Kind::kUnconfirmed) {
      keeper.words().starved.store(true);
    }
    return verdict;
  }

  // Only the least cost has to fit. The rest of the estimate is booked afterwards, also beyond the limit.
  for (size_t i = 0; i < holds.size(); ++i) {
    if (BudgetHold& hold = holds[i]; hold.range.least > 0) {
      hold.estimate = bookings[i].units;
      hold.margin = MarginOf(hold, keeper.words()[bookings[i].limit]);
      bookings[i].units = std::min(hold.estimate, hold.range.least);
    }
  }
  verdict = admission.Admit(bookings);

  for (size_t i = 0; i < holds.size(); ++i) {
    BudgetHold& hold = holds[i];
    if (hold.range.least == 0) {
      continue;
    }
    if (verdict.kind != Verdict::Kind::kAdmitted) {
      bookings[i].units = std::exchange(hold.estimate, 0);
      hold.margin = 0;
      continue;
    }
    verdict.wake |= admission.Settle(bookings[i], hold.estimate);
    bookings[i].first = hold.estimate;
    keeper.Collect(bookings[i].limit);  // so that one frame has the estimate and its hold
    hold.estimate = keeper.AddRunning(EstimatesIdOf(hold.budget), hold.estimate) ? hold.estimate : 0;
    hold.margin = keeper.AddRunning(MarginsIdOf(hold.budget), hold.margin) ? hold.margin : 0;
  }
  return verdict;
}

void ReleaseHolds(Keeper& keeper, std::span<BudgetHold> holds) {
  for (BudgetHold& hold : holds) {
    if (hold.estimate == 0 && hold.margin == 0) {
      continue;
    }
    // A node that learned of the release before the refund would take the estimate for spent.
    if (const std::optional<Index> place = keeper.Lookup(hold.budget); place.has_value()) {
      keeper.Collect(*place);
    }
    keeper.AddRunning(EstimatesIdOf(hold.budget), -std::exchange(hold.estimate, 0));
    keeper.AddRunning(MarginsIdOf(hold.budget), -std::exchange(hold.margin, 0));
  }
}

int64_t HeldOf(const Keeper& keeper, LimitId budget) {
  return keeper.RunningOf(EstimatesIdOf(budget)).units;
}

int64_t UnsettledRest(Keeper& keeper, LimitId budget, Index place) {
  keeper.Collect(place);
  const Word& word = keeper.words()[place];
  return std::min(word.Unspent() + HeldOf(keeper, budget), word.max.load());
}

std::string_view NameOf(BudgetState state) {
  switch (state) {
    case BudgetState::kOk:
      return "ok";
    case BudgetState::kNearLimit:
      return "near_limit";
    case BudgetState::kRejecting:
      return "rejecting";
    case BudgetState::kExhausted:
      return "exhausted";
  }
  return "";
}

void NoteRejection(Keeper& keeper, const Moment& now, LimitId budget, int64_t least, int64_t rest) {
  const LimitId id = RejectionIdOf(budget);
  const std::optional<Total> last = keeper.TotalOf(id, kRejectedCost);
  const bool just_noted = last.has_value() && SecondsSince(*last, now) < 1 && last->units > rest;
  if (rest <= 0 || just_noted) {
    return;
  }

  const uint32_t period = PeriodAt(ScheduleOf(id), now.unix_seconds);
  const uint64_t version =
      std::max(static_cast<uint64_t>(now.unix_seconds) * 1000, last.has_value() ? last->version + 1 : 0);
  const std::array<Total, 2> cells{Total{id, period, kRejectedCost, std::min(least, kUnitsMax), version},
                                   Total{id, period, kRestAtRejection, rest, version}};
  keeper.Merge(now, cells);
}

BudgetState StateOfBudget(const Keeper& keeper, const Moment& now, const Limit& budget, int64_t unspent) {
  constexpr int64_t kNearPart = 5;
  const int64_t rest = unspent + HeldOf(keeper, budget.id);
  if (rest <= 0) {
    return BudgetState::kExhausted;
  }
  if (IsRejecting(keeper, now, budget.id, rest)) {
    return BudgetState::kRejecting;
  }
  return unspent <= budget.max / kNearPart ? BudgetState::kNearLimit : BudgetState::kOk;
}

}  // namespace aurora::quota
