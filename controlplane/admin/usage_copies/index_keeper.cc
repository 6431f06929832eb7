#include "controlplane/admin/usage_copies/index_keeper.h"

#include <filesystem>
#include <utility>

#include "shared/log/log.h"
#include "shared/schema/traffic_index_db.h"

namespace aurora::admin {

// Even a step without work writes the journal of the index.
bool IndexKeeper::IsIdle() const {
  constexpr Duration kIdleAfter = Duration::Seconds(90);  // The last rows are indexed a minute after they were written.
  std::error_code unreadable;
  return deps_.log_quiet_for() >= kIdleAfter && is_current_ &&
         std::filesystem::exists(schema::TrafficIndexPath(deps_.traffic_path), unreadable);
}

void IndexKeeper::Tick(int64_t now_ms) {
  if (!update_.TakeTurn(now_ms) && !is_waiting_.exchange(false)) {
    return;
  }
  if (idle_update_.TakeTurn(now_ms) || !IsIdle()) {
    worker_->PostOrDrop([this] { Step(); });
  }
}

void IndexKeeper::Step() {
  const absl::StatusOr<bool> done =
      traffic::UpdateIndex({deps_.traffic_path, deps_.config->storage.min_free_bytes}, deps_.unix_ms(), &rewrites_);
  is_current_ = done.value_or(false) && !rewrites_.is_under_way;
  is_waiting_ = done.ok() && rewrites_.is_under_way;
  if (std::exchange(last_status_, done.status()) != done.status() && !done.ok()) {
    log::Warn("the request log cannot be indexed, so lookups are slower", {{"error", done.status()}});
  }
  if (!done.value_or(true)) {
    worker_->PostOrDrop([this] { Step(); });
  }
}

}  // namespace aurora::admin
