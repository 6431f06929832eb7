// Charges: what one loop's requests spend of the limits and budgets that cover them. A request takes its estimate when
// it is admitted, and what it really cost when it ends. Source: docs/internals/ledger.md.
// Thread: one loop; the counting words behind it are shared. Memory: a Hold is used again by later requests.
// Always: a Hold that Begin gave is ended once. Running requests are given back however the exchange ends.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "dataplane/base/types/counted_limit.h"
#include "dataplane/base/types/price.h"
#include "dataplane/base/types/snapshot.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/limits/ledger/admission.h"
#include "dataplane/limits/ledger/estimate.h"
#include "dataplane/limits/ledger/holds.h"
#include "dataplane/limits/ledger/keeper.h"
#include "shared/base/time.h"

namespace aurora::agent_sessions {
class Counter;
}

namespace aurora::charges {

class Hub;  // dataplane/limits/admission/hub.h

// What a request cost, or will cost.
struct Cost {
  int64_t tokens = 0;
  int64_t nano_usd = 0;
  int64_t cached_tokens = 0;  // among `tokens`
};

// For whom a key sends a request.
struct Person {
  std::string_view path = {};  // "": for no person, so the key's path counts
  bool pending = false;        // the body may name one, and has not been read
  // Names the request's session and, when it is charged, the model that served it. It outlives the Hold.
  const model::UsageRecord* record = nullptr;
};

// One request's part of its agent session.
struct SessionHold {
  uint64_t key = 0;  // hashes of the key's id, and of the person and the session id
  uint64_t id = 0;
  // The lowest of the caps that cover it; null: there is none.
  const model::CountedLimit* requests = nullptr;
  const model::CountedLimit* cost = nullptr;
  const model::CountedLimit* requires_id = nullptr;  // not null: it lacks the id that this cap requires
  int64_t micro_usd = 0;                             // reserved
  Instant now;                                       // of the latest call of Admit
  uint64_t question = 0;                             // on a leaf: the frame that asks its hub for the session's counts
  bool counts = false;                               // false: the request is free, so caps do not apply
  bool taken = false;
};

// One request's part of its limits.
struct Hold {
  std::vector<quota::Booking> bookings;
  std::vector<const model::CountedLimit*> limits;  // of `bookings`, in the same order; the exchange holds the snapshot
  // The instances of defaults among `limits`, and what was unspent of each when they were pinned.
  std::vector<model::CountedLimit> instances;
  std::vector<int64_t> unspent;
  bool crowded = false;   // this node has no room for the instances, so the request is rejected
  bool by_model = false;  // `limits` has a model budget
  bool capped = false;    // `session` is in use
  SessionHold session;
  const model::UsageRecord* record = nullptr;  // see Person
  Cost booked;
  int64_t least_nano_usd = 0;  // these three as in quota::CostRange
  int64_t most_nano_usd = 0;
  bool guessed = false;
  bool retryable = false;                // its latest rejection can end before the period does
  std::vector<quota::BudgetHold> holds;  // of `bookings`, or none if no budget needs one
  uint64_t prompt_bytes = 0;
  uint32_t estimate = 0;  // which estimate learns from this request
  bool admitted = false;
  Duration confirmation_time;  // by the last refusal for missing confirmations; see Keeper::ConfirmationTime
  Instant parked_since = Instant::Never();
  Instant settle_at;
  // On a leaf.
  Hub* hub = nullptr;         // counts this request; null: this node does
  uint64_t ticket = 0;        // 0: the hub has no claim of this request
  std::vector<int64_t> left;  // of `limits`, by the hub's verdict
  std::string lines;          // response header lines
};

// Follows Charges::Estimate for a vendor's model without a price. It costs money, which a budget of 0 forbids.
void ReserveOfZeroBudgets(Hold& hold);
// Follows Charges::Estimate. The budget at this index stops the request once it is spent, even if the request is free.
void RequireUnspent(Hold& hold, size_t index);
// Follows Charges::Estimate for a job, which a budget admits only if all of this estimate fits.
void RequireWhole(Hold& hold, int64_t nano_usd);

struct Refusal {
  const model::CountedLimit* limit = nullptr;  // null: admitted
  bool unconfirmed = false;                    // it would fit; only confirmations by other nodes are missing
  Duration retry_after;
  bool set_aside = false;     // it would fit, but for the share of nodes that are unreachable
  bool no_hub = false;        // on a leaf without a share: no hub has responded
  bool crowded = false;       // see Hold::crowded
  bool session = false;       // `limit` belongs to a SessionCap
  bool held = false;          // it would fit, but for what running requests have reserved of a budget
  int64_t least = 0;          // from Foresee: the least cost that a budget does not cover, in micro-USD
  bool held_by_jobs = false;  // it would fit, but for the estimates of jobs that are not charged yet
};

// The keeper's side, which has a thread of its own. Any loop may call it.
class Keeper {
 public:
  virtual ~Keeper() = default;
  // False: this node does not know yet what the others have spent.
  virtual bool ready() const = 0;
  virtual void Wake() = 0;
  virtual Duration RetryAfter(quota::Index limit, int64_t units) = 0;
  // How long the other nodes may need to confirm a burst, by the measured round trips.
  virtual Duration ConfirmationTime() const { return {}; }
  // Not null on a leaf, which does not admit from its own books.
  virtual Hub* hub() { return nullptr; }
  // Null: agent sessions are not counted.
  virtual agent_sessions::Counter* sessions() { return nullptr; }
  // Sets the id and the place of each instance of a default (quota::Keeper::Pin). False: there is no room, and none is
  // pinned.
  virtual bool Pin(std::span<model::CountedLimit> /*instances*/) { return false; }
  virtual void Unpin(std::span<const model::CountedLimit> /*instances*/) {}
  // Runs `call` under the keeper's lock, and not at all without a ledger.
  virtual void WithLedger(absl::FunctionRef<void(quota::Keeper&, const quota::Moment&)> /*call*/) {}
  // While the keeper collects what loops have spent, a word shows none of it. This returns when that is over.
  virtual void AwaitCollection() {}
  // A request has taken the instance of a budget past its alert threshold, or has exhausted it.
  virtual void Alert(const model::CountedLimit& /*instance*/, int /*percent*/) {}
};

class Charges {
 public:
  struct Options {
    Duration park;  // how long a request waits for confirmations, in addition to Keeper::ConfirmationTime
    // Runs a task on this loop. Any thread may call it. Only a leaf needs it.
    std::function<void(std::function<void()> task)> post = nullptr;
  };
  Charges(quota::Words& words, size_t loop, Keeper& keeper, Options options)
      : admission_(words, loop), words_(words), keeper_(keeper), options_(std::move(options)) {}

  // The limits that cover a request with this key; without `budgets`, those in USD do not. Null: none do.
  Hold* Begin(const model::Snapshot& snapshot, const model::AuthKey& key, bool budgets, Person person = {});
  // `model_slot`: requests for one model of one key cost about the same. `price`: null if the model has none.
  // `output_max`: the most tokens that the response can have; 0: its cost does not depend on such a limit.
  void Estimate(Hold& hold, const model::AuthKey& key, uint32_t model_slot, uint64_t prompt_bytes, bool has_tokens,
                const model::Price* price, int64_t output_max = 0);
  // Follows Estimate for a request that can cost although its price is not known. It reserves what the key's latest
  // priced request did, and at least one unit, so that a spent budget stops it.
  void EstimateUnpriced(Hold& hold, const model::AuthKey& key);
  // Follows Estimate: what the request reserves of this budget if a model with that price serves it.
  int64_t EstimateFor(const Hold& hold, const model::CountedLimit& budget, const model::Price* price) const;
  // The last check before the request is sent.
  Refusal Admit(Hold& hold);
  // What Admit would say by what is left over all nodes. Takes nothing.
  Refusal Foresee(const Hold& hold);
  // A request is rejected with the result of Foresee. Admit reports its own rejections.
  void NoteRejection(const Refusal& refusal);
  // Requires Hold::ticket. Runs `done` on this loop when Admit has the hub's verdict.
  void AwaitVerdict(const Hold& hold, std::function<void()> done);
  bool MayPark(Hold& hold, Instant now) const;
  // What a running request has cost so far; less than booked changes nothing.
  void Progress(Hold& hold, const Cost& cost);
  // The request has ended and cost this.
  void End(Hold* hold, const Cost& cost, uint64_t answer_tokens);
  // Charges a cost that is reported after its request has ended. It is no request itself, and cannot be rejected.
  void Spend(const model::Snapshot& snapshot, const model::AuthKey& key, bool budgets, const Cost& cost,
             Person person = {});
  // False: this node does not know yet what the others have spent.
  bool ready() const { return keeper_.ready(); }
  // It was never sent.
  void Cancel(Hold* hold);

  // What is left of a limit now, over all nodes.
  int64_t Left(const model::CountedLimit& limit) const;
  // What is neither spent nor left: the share of nodes that are unreachable.
  int64_t SetAside(const model::CountedLimit& limit) const;
  // `unspent`: on a leaf, what its hub has reported as left.
  quota::BudgetState StateOf(const model::CountedLimit& budget, std::optional<int64_t> unspent = std::nullopt) const;

 private:
  struct Usual {
    model::TokenCounts TokensOf(uint64_t prompt_bytes) const;
    void Learn(uint64_t prompt_bytes, const Cost& cost, uint64_t answer_tokens);

    quota::Estimate answer;
    uint16_t tokens_per_kib = 256;  // of the prompt; images have far fewer than text
    uint16_t cached_per_1024 = 0;   // of the prompt's tokens
  };
  struct LastCost {
    size_t key = 0;  // the hash of its id
    int64_t nano_usd = 0;
  };
  static constexpr size_t kEstimates = 1024;  // keys and models with the same place share one

  void AddInstances(Hold& hold);
  void AlertInstances(const Hold& hold, const Cost& cost);
  enum class Budgets : uint8_t { kSettle, kKeep };
  void Settle(Hold& hold, const Cost& cost, Budgets budgets = Budgets::kSettle);
  void Release(Hold* hold);
  Refusal AdmitInLedger(Hold& hold);
  Refusal AdmitInSession(Hold& hold);
  Refusal AdmitAtHub(Hold& hold);
  void MoveToHub(Hold& hold, Hub& hub);

  // budget_end.cc
  quota::Verdict AdmitHere(Hold& hold, Duration& retry_after);
  Refusal ForeseeBudget(const Hold& hold, size_t index);
  int64_t UnsettledRestOf(const model::CountedLimit& budget);
  int64_t HeldByOthers(const Hold& hold, size_t index);

  quota::Admission admission_;
  quota::Words& words_;
  Keeper& keeper_;
  const Options options_;
  std::unique_ptr<std::array<Usual, kEstimates>> usual_;          // made for the first request that needs it
  std::unique_ptr<std::array<LastCost, kEstimates>> last_costs_;  // made with usual_
  std::vector<std::unique_ptr<Hold>> unused_;
};

}  // namespace aurora::charges
