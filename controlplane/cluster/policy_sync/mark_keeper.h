// MarkKeeper: keeps the serving mark (shared/rolepage/serving_mark.h) in line with the state of this node.
// Thread: the control loop's; the constructor reads the file. Errors: a failed write is logged.
// Always: a mark of an earlier start stays only if it belongs to this aurora.db.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include "controlplane/policy/replication/frame.h"
#include "shared/rolepage/serving_mark.h"

namespace aurora::sync {

class MarkKeeper {
 public:
  // Runs file operations in order, off the loop.
  using OffLoop = std::function<void(std::function<void()>)>;

  MarkKeeper(std::string state_dir, OffLoop off_loop);

  // `history`: the epochs of aurora.db, the running one last. True: an earlier start has served from this file.
  bool Begin(std::span<const replication::FeedEpoch> history);
  // `allowed`: nothing forbids serving alone. `admits`: this start has policy to serve.
  void Update(bool allowed, bool admits, bool leaf);
  // The cluster counts this node as a member again, so the next Update ends the effect of an earlier Leave.
  void OnRejoined() { left_ = false; }
  // Forbids serving alone until the node has rejoined. `done` runs off the loop. Call no Update afterwards.
  void Leave(std::function<void(bool stored)> done);

 private:
  const std::string state_dir_;
  const OffLoop off_loop_;
  std::optional<rolepage::ServingMark> mark_;  // as last read or written
  uint64_t epoch_ = 0;
  bool inherited_ = false;
  bool left_ = mark_.has_value() && mark_->left;
};

}  // namespace aurora::sync
