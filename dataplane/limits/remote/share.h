// Share: admits requests on a leaf that has no hub, against 1/M of what was free. M is the number of nodes.
// Source: the safe capacity of Doorman; docs/internals/hubs.md#without-a-hub. Pure: call Advance() before other calls.
// Thread: the keeper's, which it must own during each call. Bounds: one entry for each limit in use, of a minute limit
// with up to 121 slots. Errors: none; a limit that the policy no longer has rejects nothing.
// Always: until Confirm(), a limit admits at most its share or one request, and never more than is known to be free.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/limits/ledger/keeper.h"
#include "dataplane/limits/remote/messages.h"
#include "shared/base/rng.h"

namespace aurora::remote {

// What the control plane knows from gossip. Without a control plane a leaf sees only itself.
struct Census {
  int64_t live_nodes = 1;  // this one included
};

// What a restart must not forget.
struct StoredShare {
  int64_t nodes = 0;                    // M; 0: the leaf has no totals, and so no share
  quota::NodeId owner = 0;              // under which the amounts are reported; 0: none was stored
  uint64_t last_version = 0;            // of a report
  std::vector<quota::Total> rows = {};  // the amounts; version 0: changed since the last report
  bool whole = false;                   // `rows` replaces all earlier rows
  bool operator==(const StoredShare&) const = default;
};

class Share {
 public:
  // What a running request can give back.
  struct Hold {
    Instant at;
    std::vector<int64_t> units;           // of each part
    std::vector<int64_t> estimates = {};  // of each part that is a budget, as admitted
  };

  // `seed` differs between all starts of all nodes.
  Share(quota::Keeper& keeper, quota::Words& words, const quota::Rules& rules, uint64_t seed,
        const StoredShare& stored);

  void Advance(const quota::Moment& now);
  void SetCensus(const Census& census);
  // Starts or stops the time that quota::Rules::keep_lost bounds.
  void SetCutOff(bool cut_off);
  Duration CutOffFor() const { return cut_off_at_ == Instant::Never() ? Duration() : now_.at - cut_off_at_; }
  // False: requests must wait for a hub.
  bool usable() const;
  bool has_totals() const { return nodes_ > 0; }
  bool fails_closed() const { return rules_.policy == quota::Policy::kFailClosed; }
  // What is left of a calendar limit for all nodes, as far as this leaf knows.
  int64_t Free(const Part& part);
  // The present M.
  int64_t Divisor() const;

  // Requires usable(). An admitted request is booked in all of its limits, and needs Release().
  Grant Admit(std::span<const Part> parts, Hold& hold);
  // For a request that a hub has admitted. It needs Release().
  Hold Adopt(std::span<const Part> parts);
  // Books the difference between `units` and `counted` of each part, and adds what it has booked to `counted`.
  void Settle(std::span<Part> parts, Hold& hold);
  void Release(std::span<const Part> parts, const Hold& hold);

  // A hub has rejected a request with this much left. The totals may show that only later.
  void OnExhausted(const Part& part, int64_t left);
  // The keeper has the totals that a hub had at `as_of`.
  void OnTotals(Instant as_of);
  // The hub sends no totals.
  void Disable();
  // This node has started to admit from its own books, which take over the amounts.
  void HandOver();

  // Puts the amounts into the keeper, whose totals go to a hub. True: any had changed.
  bool Report();
  // A hub has the last report, and the keeper has that hub's totals. This starts a new share. Requires: nothing was
  // booked since Report().
  void Confirm();

  bool unsaved() const { return unsaved_; }
  // What changed since the last call, or everything.
  StoredShare TakeStored(bool whole);

 private:
  struct Amount {
    uint32_t period = 0;
    int64_t units = 0;
    uint64_t version = 0;
    Instant since;  // an older reservation is not in it
  };
  struct Minute {
    std::deque<std::pair<Instant, int64_t>> slots;  // end, units
    int64_t units = 0;
  };
  struct Exhausted {
    quota::PeriodTotal spent;
    Instant at;
  };
  struct Use {
    int64_t free = 0;  // for all nodes, before this leaf's own spending
    int64_t own = 0;
  };

  std::optional<int64_t> MaxOf(const Part& part) const;
  Use UseOf(quota::LimitId limit, int64_t max);
  Amount& AmountOf(quota::LimitId limit);
  void Book(quota::LimitId limit, int64_t units);
  int64_t Refund(quota::LimitId limit, int64_t units, Instant booked_at);
  void Expire(Minute& minute) const;
  Duration RetryAfter(const Part& part, int64_t missing, bool exhausted);
  void SetNodes(int64_t nodes);

  quota::Keeper& keeper_;
  quota::Words& words_;
  const quota::Rules rules_;
  Rng rng_;
  quota::Moment now_;
  Census census_;
  Instant cut_off_at_ = Instant::Never();
  // Gossip shows a returning node before it serves, and this leaf's last minute has the traffic of all. So a share that
  // has grown stays for a minute.
  int64_t fewer_nodes_ = 1;
  Instant fewer_until_;
  Instant sweep_at_;
  int64_t nodes_;
  quota::NodeId owner_;
  uint64_t last_version_;
  std::map<quota::LimitId, Amount> amounts_;
  std::map<quota::LimitId, Minute> minutes_;
  std::map<quota::LimitId, int64_t> running_;
  std::map<quota::LimitId, int64_t> estimates_;  // of the running requests, by budget
  std::map<quota::LimitId, Exhausted> exhausted_;
  std::set<quota::LimitId> changed_;  // of amounts_, since TakeStored()
  bool cleared_ = false;              // amounts_, since TakeStored()
  bool unsaved_ = false;
};

}  // namespace aurora::remote
