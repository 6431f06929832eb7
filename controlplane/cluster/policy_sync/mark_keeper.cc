#include "controlplane/cluster/policy_sync/mark_keeper.h"

#include <algorithm>
#include <utility>

#include "shared/log/log.h"

namespace aurora::sync {

MarkKeeper::MarkKeeper(std::string state_dir, OffLoop off_loop)
    : state_dir_(std::move(state_dir)), off_loop_(std::move(off_loop)), mark_(rolepage::ReadServingMark(state_dir_)) {}

bool MarkKeeper::Begin(std::span<const replication::FeedEpoch> history) {
  epoch_ = history.back().epoch;
  inherited_ = std::ranges::any_of(history, [this](const auto& e) { return mark_ && e.epoch == mark_->epoch; });
  return inherited_;
}

void MarkKeeper::Update(bool allowed, bool admits, bool leaf) {
  std::optional<rolepage::ServingMark> mark;
  if (allowed && admits) {
    mark = {leaf, epoch_, left_};
  } else if (allowed && inherited_) {
    mark = mark_;
  }
  if (std::exchange(mark_, mark) != mark) {
    off_loop_([state_dir = state_dir_, mark] {
      if (const absl::Status status = rolepage::WriteServingMark(state_dir, mark); !status.ok()) {
        log::Warn("cannot record whether this node may serve alone after a restart", {{"error", status}});
      }
    });
  }
}

void MarkKeeper::Leave(std::function<void(bool stored)> done) {
  off_loop_([state_dir = state_dir_, done = std::move(done)] {
    const absl::Status status = rolepage::MarkAsLeft(state_dir);
    if (!status.ok()) {
      log::Warn("cannot record that this node leaves; the others will list it as failed", {{"error", status}});
    }
    done(status.ok());
  });
}

}  // namespace aurora::sync
