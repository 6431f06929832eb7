// Holds: how a budget admits requests whose cost is not known yet, and what its state is.
// Source: docs/internals/ledger.md#the-end-of-a-budget. Thread: any that owns the keeper. Units: micro-USD.
// Errors: without room for further limits nothing is held, so running requests count as spent.
// Always: Verdict::Kind::kLimit means that the request's least cost exceeds what would be left if all running requests
// were free.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "dataplane/limits/ledger/admission.h"
#include "dataplane/limits/ledger/types.h"

namespace aurora::quota {

class Keeper;

// What a request can cost. Its estimate is in its Booking.
struct CostRange {
  int64_t least = 0;     // It is the same on every node. 0: the limit is no budget, or the request is free.
  int64_t most = 0;      // The response reaches its output limit.
  bool guessed = false;  // The estimate rests on too few earlier responses.
  bool operator==(const CostRange&) const = default;
};

// One request's part of one budget, until the request ends.
struct BudgetHold {
  LimitId budget = 0;
  CostRange range = {};
  int64_t estimate = 0;  // It is counted as spent, but may be refunded.
  int64_t margin = 0;    // It is reserved beyond the estimate, and never counted as spent.
};

// A request that is this small against what is left holds nothing, and is admitted without the keeper.
constexpr bool IsFarFromEnd(const CostRange& range, int64_t left) {
  constexpr int64_t kRequests = 1000;
  return range.least == 0 || range.most <= left / kRequests;
}
// A few such requests could spend all that is left.
constexpr bool IsCloseToEnd(const CostRange& range, int64_t left) {
  constexpr int64_t kRequests = 10;
  return range.most > left / kRequests;
}

// As Admission::Admit. `holds` has an element for each booking, and an admitted request needs ReleaseHolds().
Verdict AdmitWithHolds(Keeper& keeper, const Moment& now, Admission& admission, std::span<Booking> bookings,
                       std::span<BudgetHold> holds);
// Call it after the request's bookings are settled. Later calls do nothing.
void ReleaseHolds(Keeper& keeper, std::span<BudgetHold> holds);
// The estimates of the requests that run on all hubs.
int64_t HeldOf(const Keeper& keeper, LimitId budget);
// What is left of a budget if its running requests cost nothing, with the shares of lost members.
int64_t UnsettledRest(Keeper& keeper, LimitId budget, Index place);

enum class BudgetState : uint8_t { kOk, kNearLimit, kRejecting, kExhausted };
std::string_view NameOf(BudgetState state);

// Lets all nodes know that a budget has rejected a request of this least cost. `rest`: as UnsettledRest().
void NoteRejection(Keeper& keeper, const Moment& now, LimitId budget, int64_t least, int64_t rest);
// `unspent`: what is left of `max` beside the estimates of running requests, with the shares of lost members.
BudgetState StateOfBudget(const Keeper& keeper, const Moment& now, const Limit& budget, int64_t unspent);

}  // namespace aurora::quota
