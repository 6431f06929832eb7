#include "dataplane/limits/ledger/reconcile.h"

#include <algorithm>

namespace aurora::quota {
namespace {

constexpr LimitId kRepricingsId = MakeLimitId(0x7265'7072'6963'6500, Window::kMonth);

constexpr int64_t kClockSkewSeconds = 2;

// A limit that no policy names. Its cells add up what each repricing has taken off the budget's requests.
LimitId RepricedIdOf(LimitId budget) {
  return MakeLimitId(budget ^ 0x9e37'79b9'7f4a'7c15, WindowOf(budget));
}

void RaiseAdjustment(Keeper& keeper, const Moment& now, const Statement& of, NodeId owner, int64_t amount) {
  const uint64_t version = kAdjustmentVersion + static_cast<uint64_t>(std::clamp<int64_t>(amount, 0, kUnitsMax));
  const Total row{.limit = of.limit, .period = of.period, .node = owner, .version = version};
  keeper.Merge(now, {&row, 1});
}

// What hubs share about a base that is or was provisional. Each is the base of a derived limit, so it only grows.
enum class BaseMark : uint8_t {
  kRetracted = 1,  // the part of the base that was too much
  kFinal,          // the part that is never retracted
  kRequests,       // the most that a report had while a part was provisional
  kRequestsAt,     // when that report was applied, in Unix time
  kFirst,          // the base with which the budget was opened
};

LimitId IdOfMark(LimitId budget, BaseMark mark) {
  return MakeLimitId(budget ^ (0xc2b2'ae3d'27d4'eb4f * static_cast<uint64_t>(mark)), WindowOf(budget));
}

int64_t ReadMark(Keeper& keeper, const Moment& now, const Statement& of, BaseMark mark) {
  return keeper.BalanceOf(now, IdOfMark(of.limit, mark)).base;
}

void RaiseMark(Keeper& keeper, const Moment& now, const Statement& of, BaseMark mark, int64_t value) {
  if (value > ReadMark(keeper, now, of, mark)) {
    RaiseAdjustment(keeper, now, {.limit = IdOfMark(of.limit, mark), .period = of.period}, kBase, value);
  }
}

bool WasProvisional(Keeper& keeper, const Moment& now, const Statement& of) {
  return ReadMark(keeper, now, of, BaseMark::kRequestsAt) > 0;
}

void RecordRequests(Keeper& keeper, const Moment& now, const Statement& statement) {
  RaiseMark(keeper, now, statement, BaseMark::kRequestsAt, now.unix_seconds);
  RaiseMark(keeper, now, statement, BaseMark::kRequests, statement.requests);
}

// A report with fewer requests than another one is either older than it, or rows were lost in between.
void ExamineProvisional(Keeper& keeper, const Moment& now, Statement& statement, int64_t base) {
  const int64_t requests = ReadMark(keeper, now, statement, BaseMark::kRequests);
  if (statement.requests > requests) {
    RecordRequests(keeper, now, statement);
  } else if (statement.requests < requests) {
    if (statement.begun_s <= ReadMark(keeper, now, statement, BaseMark::kRequestsAt) + kClockSkewSeconds) {
      return;
    }
    statement.lacks_rows = true;
  }
  statement.provisional_base = base;
}

// `needed`: the base by a final report. If that lacks rows, it cannot show that the base is too high.
void FinalizeBase(Keeper& keeper, const Moment& now, const Statement& statement, int64_t needed) {
  const int64_t kept = statement.provisional_base - ReadMark(keeper, now, statement, BaseMark::kRetracted);
  // Running requests and lost rows look like an excess too. Only old prices can have made the first base too high.
  if (Repricings(keeper, now) == 0) {
    needed = std::max(needed, ReadMark(keeper, now, statement, BaseMark::kFirst));
  }
  RaiseMark(keeper, now, statement, BaseMark::kFinal, statement.lacks_rows ? std::max(needed, kept) : needed);
  RaiseMark(keeper, now, statement, BaseMark::kRetracted,
            statement.provisional_base - ReadMark(keeper, now, statement, BaseMark::kFinal));
}

// Like the report of a leaf's share, the cell has an owner of its own and a time as its version.
void AddCellOfRun(Keeper& keeper, const Moment& now, uint64_t run, LimitId limit, int64_t units) {
  const Total row{limit, keeper.BalanceOf(now, limit).period, run | 1, std::min(units, kUnitsMax),
                  static_cast<uint64_t>(now.unix_seconds) * 1000};
  keeper.Merge(now, {&row, 1});
}

// Requests stay exempt when their workflow is removed.
int64_t BilledBy(const Statement& statement, const Balance& balance) {
  return std::max<int64_t>(statement.cost - std::max(statement.exempt, balance.exempt), 0);
}

int64_t BaseFor(const Statement& statement, const Balance& balance) {
  return BilledBy(statement, balance) + statement.repriced - balance.counted;
}

void Reduce(Keeper& keeper, const Moment& now, const Statement& statement) {
  const Balance balance = keeper.BalanceOf(now, statement.limit);
  const int64_t allowed = statement.repriced + ReadMark(keeper, now, statement, BaseMark::kRetracted);
  const int64_t reduction = std::min(allowed, balance.counted + balance.base - BilledBy(statement, balance));
  if (reduction > balance.reduction) {
    RaiseAdjustment(keeper, now, statement, kReduction, reduction);
  }
}

}  // namespace

void OpenBudget(Keeper& keeper, const Moment& now, LimitId limit) {
  RaiseAdjustment(keeper, now, {.limit = limit, .period = keeper.BalanceOf(now, limit).period}, kBase, 0);
}

bool IsBudgetOpen(Keeper& keeper, const Moment& now, LimitId limit) {
  return keeper.BalanceOf(now, limit).has_base;
}

// A higher cost needs no record, because it is usage that the ledger lacks.
void RecordRepricing(Keeper& keeper, const Moment& now, uint64_t run, LimitId limit, int64_t change) {
  OpenBudget(keeper, now, limit);
  if (change < 0) {
    AddCellOfRun(keeper, now, run, RepricedIdOf(limit), -change);
  }
}

void CountRepricing(Keeper& keeper, const Moment& now, uint64_t run) {
  AddCellOfRun(keeper, now, run, kRepricingsId, 1);
}

int64_t Repricings(Keeper& keeper, const Moment& now) {
  return keeper.BalanceOf(now, kRepricingsId).counted;
}

bool Compare(Keeper& keeper, const Moment& now, Statement& statement) {
  const Balance balance = keeper.BalanceOf(now, statement.limit);
  if (balance.period != statement.period) {
    return false;
  }
  if (statement.exempt > balance.exempt) {
    RaiseAdjustment(keeper, now, statement, kExempt, statement.exempt);
  }
  const int64_t retracted = ReadMark(keeper, now, statement, BaseMark::kRetracted);
  statement.repriced =
      std::max(keeper.BalanceOf(now, RepricedIdOf(statement.limit)).counted, balance.reduction - retracted);
  Reduce(keeper, now, statement);
  const int64_t base = balance.base - retracted;
  if (WasProvisional(keeper, now, statement) && base > ReadMark(keeper, now, statement, BaseMark::kFinal)) {
    ExamineProvisional(keeper, now, statement, balance.base);
  }
  return BaseFor(statement, balance) > base || statement.provisional_base > 0;
}

void CorrectBase(Keeper& keeper, const Moment& now, const Statement& statement, Certainty certainty) {
  const Balance balance = keeper.BalanceOf(now, statement.limit);
  if (balance.period != statement.period || (statement.repriced > 0 && certainty == Certainty::kOldPrices)) {
    return;
  }
  const int64_t needed = BaseFor(statement, balance);
  if (statement.first && certainty != Certainty::kFinal) {
    RaiseMark(keeper, now, statement, BaseMark::kFirst, needed);
  }
  const bool was_provisional = WasProvisional(keeper, now, statement);
  if (certainty == Certainty::kFinal && was_provisional) {
    FinalizeBase(keeper, now, statement, needed);
  }
  if (const int64_t base = needed + ReadMark(keeper, now, statement, BaseMark::kRetracted); base > balance.base) {
    if (certainty != Certainty::kFinal) {
      RaiseMark(keeper, now, statement, BaseMark::kFinal, was_provisional ? 0 : balance.base);
      RecordRequests(keeper, now, statement);
    }
    RaiseAdjustment(keeper, now, statement, kBase, base);
  }
  Reduce(keeper, now, statement);
}

}  // namespace aurora::quota
