#include "controlplane/admin/handlers/backup/scheduler.h"

#include <string>

namespace aurora::admin {

void BackupScheduler::Tick() {
  const int64_t now_ms = deps_.unix_ms();
  if (deps_.backups == nullptr || deps_.backups->stopping() || running_ ||
      !schedule_.TakeTurn(now_ms, deps_.backups->stats().newest_scheduled_ms)) {
    return;
  }
  running_ = true;
  const std::string name =
      std::string(backup::kScheduledPrefix) + backup::DefaultBackupName(now_ms, deps_.config->cluster.node_id);
  calls_.Create({"schedule"}, name, true,
                [this](const absl::StatusOr<v1::CreateBackupResponse>&) { running_ = false; });
}

}  // namespace aurora::admin
