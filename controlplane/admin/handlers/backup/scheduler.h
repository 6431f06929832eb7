// BackupScheduler: starts a backup every storage.backup_interval, one at a time.
// Thread: Tick always on the same one. Errors: a failure is an event, and the backup is tried again.
#pragma once

#include <atomic>

#include "controlplane/admin/handlers/calls.h"
#include "controlplane/policy/backup/schedule.h"

namespace aurora::admin {

class BackupScheduler {
 public:
  BackupScheduler(const Deps& deps, BackupCalls& calls)
      : deps_(deps), calls_(calls), schedule_(deps.config->storage.backup_interval.millis()) {}

  void Tick();

 private:
  const Deps& deps_;
  BackupCalls& calls_;
  backup::Schedule schedule_;
  std::atomic<bool> running_{false};
};

}  // namespace aurora::admin
