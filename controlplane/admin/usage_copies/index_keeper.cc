#include "controlplane/admin/usage_copies/index_keeper.h"

#include <utility>

#include "controlplane/admin/usage/index/indexer.h"
#include "shared/log/log.h"

namespace aurora::admin {

void IndexKeeper::Tick(int64_t now_ms) {
  if (update_.TakeTurn(now_ms)) {
    worker_->PostOrDrop([this] { Step(); });
  }
}

void IndexKeeper::Step() {
  const absl::StatusOr<bool> done =
      traffic::UpdateIndex({deps_.traffic_path, deps_.config->storage.min_free_bytes}, deps_.unix_ms());
  if (std::exchange(last_status_, done.status()) != done.status() && !done.ok()) {
    log::Warn("the request log cannot be indexed, so lookups are slower", {{"error", done.status()}});
  }
  if (!done.value_or(true)) {
    worker_->PostOrDrop([this] { Step(); });
  }
}

}  // namespace aurora::admin
