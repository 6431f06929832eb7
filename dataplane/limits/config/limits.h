// Limits: the rate limits and budgets of a snapshot, and where they are counted. Source: aurora.v1.RateLimits,
// aurora.v1.BudgetSpec, docs/internals/ledger.md. Thread: the reader thread.
// Bounds: what changed is placed, not everything. Errors: ResourceExhausted if there are more limits than can be
// counted; then the snapshot's new ones are not enforced, and problems() of the builder says so.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/limits/config/shared_rows.h"
#include "dataplane/limits/ledger/types.h"
#include "shared/base/status.h"

namespace aurora::snapshot {

// The keeper of limits, as the reader thread sees it.
class LimitPlacer {
 public:
  virtual ~LimitPlacer() = default;
  // This node's uid; called before the first Place.
  virtual void Begin(std::string_view node_uid) = 0;
  // The limits that the next Place is about.
  virtual void Announce(const model::SharedLimits& /*shared*/) {}
  struct Placed {
    uint32_t generation = 0;
    std::vector<quota::Index> places;  // of `limits`, in the same order
  };
  // See quota::Keeper::SetLimits.
  virtual absl::StatusOr<Placed> Place(std::span<const quota::Limit> limits, std::span<const quota::LimitId> gone) = 0;
  // Each snapshot, when its limits are placed and before it is published.
  virtual void Inspect(const model::Snapshot& /*snapshot*/) {}
};

class Limits {
 public:
  explicit Limits(LimitPlacer* placer) : placer_(placer) {}

  void Add(std::shared_ptr<model::AuthKey> key);
  void Gone(const model::CountedLimits& limits);
  // `change`: 1 for a key that is added, -1 for one that is removed.
  void CountApiKey(const std::string& user_path, int change) { shared_.CountApiKey(user_path, change); }
  // `kind`: Budget, ModelBudget, Calendar, Credit, SessionCap, RateLimit or Team.
  void ApplyShared(std::string_view kind, std::string_view id, std::optional<std::string_view> spec) {
    shared_.Apply(kind, id, spec);
  }
  void SetJobs(std::vector<HeldJob> jobs) { shared_.SetJobs(std::move(jobs)); }
  // True: other credits or imported amounts may apply now, so a new snapshot is needed.
  bool SetTime(int64_t unix_s) { return shared_.SetTime(unix_s); }
  int64_t import_ends_s() const { return shared_.import_ends_s(); }
  void Clear();  // after Gone() for every key
  // Fills in the places of what was added since the last call, and the snapshot's own fields.
  absl::Status PlaceIn(model::Snapshot& snapshot);

 private:
  absl::Status PlaceChanges();
  absl::Status Place(std::span<model::CountedLimit* const> limits, std::span<const quota::LimitId> gone);

  LimitPlacer* const placer_;
  std::vector<std::shared_ptr<model::AuthKey>> added_;
  std::vector<quota::LimitId> gone_;
  SharedRows shared_;
  uint32_t generation_ = 0;
  int64_t limited_ = 0;  // limits of keys
};

}  // namespace aurora::snapshot
