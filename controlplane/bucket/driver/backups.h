// Backups: the copies of backup files in the bucket. Each has a folder with its pieces and an index, and none depends
// on the head. Source: docs/reference/backups.md#in-a-bucket. Thread: any; the work runs on a thread of its own.
// Bounds: one piece is in memory. Errors: those of Vault. Always: only a member of the bucket's cluster changes them.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "aurora/v1/bucket.pb.h"
#include "controlplane/admin/handlers/backup/bucket_backups.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/bucket/driver/connection.h"
#include "controlplane/policy/store/store.h"

namespace aurora::bucket {

class Backups final : public admin::BucketBackups {
 public:
  Backups(const config::Config& config, store::Store& store, s3::Traffic& traffic, const std::atomic<bool>& cancel)
      : config_(config), store_(store), connection_(config, traffic, cancel) {}

  void List(admin::Reply<v1::ListBackupsResponse> reply) override;
  void Upload(const v1::Backup& backup, Done done) override;
  void Schedule(const v1::Backup& backup) override;
  void Fetch(const std::string& name, Done done) override;
  void Delete(const std::string& name, Done done) override;

  // Call it every second on the hub that holds the claim. It uploads the latest scheduled backup if one is due.
  void Tick(Instant now);
  void Stop() { worker_.Stop(); }
  // Returns why the latest scheduled backup is not in the bucket, or "".
  std::string Problem() const;

 private:
  void Run(std::function<absl::Status()> work, Done done);

  // These run on the worker's thread.
  absl::StatusOr<std::vector<v1::Backup>> ListNow();
  absl::Status UploadNow(const v1::Backup& backup);
  absl::Status UploadPieces(const std::string& name, v1::BucketBackup& index);
  absl::Status UploadIfDue(const v1::Backup& backup);
  absl::Status FetchNow(const std::string& name);
  absl::Status DeleteNow(const std::string& name);

  const config::Config& config_;
  store::Store& store_;
  Connection connection_;

  mutable std::mutex mutex_;
  std::optional<v1::Backup> scheduled_;  // guarded by mutex_
  std::string problem_;                  // guarded by mutex_
  Instant next_attempt_;                 // guarded by mutex_
  traffic::Worker worker_{/*waiting_max=*/16};
};

}  // namespace aurora::bucket
