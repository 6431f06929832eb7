// Makes the spent amount of a budget agree with its usage. Source: docs/protocols/budgets.md.
// Thread: the keeper's. Units: micro-USD. Errors: none; a statement of another period changes nothing.
// Always: any number of hubs may reconcile at once or repeatedly, and a budget is lowered by no more than repricing has
// taken off its requests and provisional reports have added.
#pragma once

#include <cstdint>

#include "dataplane/limits/ledger/keeper.h"

namespace aurora::quota {

// What the usage report has for one budget.
struct Statement {
  LimitId limit = 0;
  uint32_t period = 0;
  int64_t cost = 0;
  int64_t exempt = 0;       // the part of `cost` to which budgets do not apply
  int64_t requests = 0;     // that succeeded
  int64_t begun_s = 0;      // when the report was begun, in Unix time
  bool lacks_rows = false;  // requests may have been counted without a usage row
  bool first = false;       // its pass has opened the budget, so no count of the earlier requests can follow
  // Set by Compare.
  int64_t repriced = 0;
  int64_t provisional_base = 0;  // the base, if a part of it is provisional and this report can decide on it
};

// How far a report can be compared with the ledger.
enum class Certainty : uint8_t {
  kOldPrices,   // it may lack a repricing that Compare has seen
  kLateCounts,  // it may have requests whose counts have not arrived
  kFinal,       // neither
};

// From now until the end of its period, the budget is reconciled.
void OpenBudget(Keeper& keeper, const Moment& now, LimitId limit);
bool IsBudgetOpen(Keeper& keeper, const Moment& now, LimitId limit);

// One repricing on this node has changed the cost of a budget's requests. `run`: a random number that identifies it.
void RecordRepricing(Keeper& keeper, const Moment& now, uint64_t run, LimitId limit, int64_t change);
// Call it once for each run. A report is older than a repricing only if the count has changed since it was begun.
void CountRepricing(Keeper& keeper, const Moment& now, uint64_t run);
int64_t Repricings(Keeper& keeper, const Moment& now);

// Lowers the budget as far as both repricing and the statement allow. True: CorrectBase has work to do.
bool Compare(Keeper& keeper, const Moment& now, Statement& statement);
// Adds what the ledger still lacks. That is provisional unless the report is final, and a final report retracts what
// provisional ones have added in excess. Requires: Compare.
void CorrectBase(Keeper& keeper, const Moment& now, const Statement& statement, Certainty certainty);

}  // namespace aurora::quota
