// PublishedSnapshots: the policy snapshots that a loop may still use.
// Thread: any. Bounds: one for each policy that a running request began with, and the latest. Errors: none. Always: the
// latest one is kept.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "dataplane/base/types/snapshot.h"

namespace aurora::server {

class PublishedSnapshots {
 public:
  void Add(std::shared_ptr<const model::Snapshot> snapshot);
  // Removes and returns the older snapshots that nothing else refers to.
  std::vector<std::shared_ptr<const model::Snapshot>> TakeUnused();

  // These return null until a policy is loaded.
  std::shared_ptr<const model::Snapshot> Oldest() const;
  std::shared_ptr<const model::Snapshot> Latest() const;
  std::shared_ptr<const model::Catalog> Catalog() const;

 private:
  mutable std::mutex mutex_;
  std::vector<std::shared_ptr<const model::Snapshot>> all_;  // guarded by mutex_; the latest is last
};

}  // namespace aurora::server
