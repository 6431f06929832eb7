// Outliers: finds the targets that fail often, by the results of all loops and nodes. Such a target is ejected: it is
// tried last and gets one probe at a time, and its traffic returns gradually. A circuit breaker misses it, because each
// success resets that.
// Source: Envoy's outlier detection and slow start; docs/routing.md#failing-targets.
// Thread: the const methods on any loop, without a lock; the others under the owner's lock.
// Bounds: those of CellTable. A target has a cell only from a failure until its recent results have none.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <vector>

#include "dataplane/routing/health/cell_table.h"
#include "shared/base/rng.h"
#include "shared/base/time.h"

namespace aurora::health {

// What has happened at a target since the previous report.
struct Results {
  uint64_t target = 0;
  uint32_t successes = 0;
  uint32_t failures = 0;
  bool probed = false;
  bool ejected = false;  // the failures have left it ejected at the sender
};

enum class Standing : uint8_t {
  kGood,
  kRecovering,
  kEjected,
  kDown,  // ejected, and its latest results are all failures
};

class Outliers {
 public:
  static constexpr int kWindow = 20;
  static constexpr int kFailuresToEject = 5;

  Standing StandingOf(uint64_t target) const {
    const Cell* const cell = cells_.Find(target);
    return cell == nullptr ? Standing::kGood : cell->standing.load();
  }
  bool ProbeDue(uint64_t target, Instant now) const;
  // Whether this request should try the target last.
  bool Avoids(uint64_t target, Instant now, Rng& rng) const;
  // A request is sent. It is the probe if one is due.
  void Sending(uint64_t target, Instant now) const;
  void Succeeded(uint64_t target) const {
    if (Cell* const cell = cells_.Find(target); cell != nullptr) [[unlikely]] {
      ++cell->successes;
    }
  }

  void Failed(uint64_t target, Instant now);
  // Counts this node's results since the previous call, and returns them for the other nodes.
  std::vector<Results> Step(Instant now);
  // `with_own`: they include those that this node has reported, as a hub's do for its leaves.
  void Hear(Results results, bool with_own, Instant now, Rng& rng);
  bool idle() const { return records_.empty(); }

 private:
  struct Cell {
    std::atomic<uint64_t> id{0};
    std::atomic<uint32_t> successes{0};
    std::atomic<uint32_t> percent{100};  // of the requests that may prefer it
    std::atomic<Standing> standing{Standing::kGood};
    std::atomic<Instant> probe_at{Instant()};
    std::atomic<bool> probed{false};
  };
  struct Record {
    void Count(const Results& results, Instant now);
    void Become(Standing standing, Instant now);

    Cell* cell = nullptr;
    uint32_t history = 0;   // a bit for each result, set for a failure; the latest is the lowest
    uint32_t failures = 0;  // of this node, not counted yet
    Results reported = {};  // by this node, and not heard back yet
    int good_probes = 0;
    Instant since = {};
    Instant heard = {};
  };
  Record* Open(uint64_t target, Instant now);

  CellTable<Cell> cells_;
  std::map<uint64_t, Record> records_;
};

}  // namespace aurora::health
