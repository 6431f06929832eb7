// BackupThread: makes, verifies, restores and deletes backups beside the running Store, one at a time, on a thread of
// its own.
// Thread: methods from any thread; callbacks run on the backup thread, exactly once.
// Bounds: at most kBackupQueueMax requests wait; a further one is answered ResourceExhausted on the caller's thread.
// backup_dir.h limits the folder. Errors: those of backup.h; Cancelled when this object ends. Lifetime: ends before its
// Store.
// Restore merges the backup's rows into the running database, page by page, as if a peer had sent them. Newer values
// stay, and so do all revocations and deletions made since. A restore that was interrupted can simply be repeated.
// The records come before the rows, so that no key works before its budget is known to be spent.
// kMetaRestored is set before the first row: if the node restarts, it admits no requests until it has caught up with
// all members.
// A backup of another cluster is refused, unless `new_cluster` is set; then there are no members to wait for. A backup
// that this node made before it had a cluster is accepted.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "absl/status/statusor.h"
#include "controlplane/policy/backup/backup_dir.h"
#include "controlplane/policy/store/store.h"

namespace aurora::backup {

inline constexpr size_t kBackupQueueMax = 8;

struct CreateRequest {
  std::string path;
  std::function<absl::StatusOr<Contents>(RecordWriter& out)> collect = {};  // empty: only the policy
  UsageReserve reserve = {};
  int64_t keep = 0;  // of a scheduled backup: how many of them stay (schedule.h)
};

// What a restore has added to the cluster.
struct Added {
  int64_t usage_requests = 0;
  int64_t audit_entries = 0;
};

struct RestoreResult {
  BackupInfo backup;
  size_t rows = 0;
  size_t changed = 0;    // rows that brought something new
  size_t conflicts = 0;  // changed rows that now have concurrent values
  Added added = {};
};

struct RestoreRequest {
  std::string path;
  bool new_cluster = false;
  store::AuditEntry audit;  // written before the first row
  std::function<absl::StatusOr<Added>(const RecordReader& records)> merge_records = {};  // empty: only the policy
};

struct BackupStats {
  int64_t last_unix_ms = 0;  // start of the last successful backup; 0 = none
  double last_seconds = 0;
  uint64_t last_bytes = 0;
  uint64_t failures = 0;
  // Of the readable files in the watched folder, by the times in them; 0 = there is none.
  int64_t newest_ms = 0;
  int64_t newest_scheduled_ms = 0;
  bool newest_incomplete = false;
  double age_seconds = 0;  // of the newest; infinite if there is none
  Duration interval;       // of scheduled backups
};

// Where a backup was made, or where it is to be restored.
struct Home {
  std::string_view cluster_id;  // empty: the node has no cluster
  std::string_view node_uid;
};
// Whether a restore is rejected without RestoreRequest::new_cluster.
bool NeedsNewCluster(Home of_backup, Home of_node);
// Empty: the node has no cluster.
absl::StatusOr<std::string> ReadClusterId(store::Reader& reader);

class BackupThread {
 public:
  using InfoCallback = std::function<void(absl::StatusOr<BackupInfo>)>;
  using DoneCallback = std::function<void(absl::Status)>;
  using RestoreCallback = std::function<void(absl::StatusOr<RestoreResult>)>;

  // `newest_ms`: time of the newest backup of earlier starts (NewestBackupMs).
  BackupThread(store::Store* store, std::string aurora_path, std::function<int64_t()> unix_ms, int64_t newest_ms = 0);
  ~BackupThread();
  BackupThread(const BackupThread&) = delete;
  BackupThread& operator=(const BackupThread&) = delete;

  // From now on stats() describes this folder, which is read after each change and once a minute.
  void Watch(std::string dir, Duration interval);
  void Create(std::string to, InfoCallback done) { Create(CreateRequest{std::move(to)}, std::move(done)); }
  void Create(CreateRequest request, InfoCallback done);
  void Verify(std::string path, InfoCallback done);
  void Delete(std::string path, DoneCallback done);
  void Restore(RestoreRequest request, RestoreCallback done);
  // The running job ends at its next step. Waiting and later jobs are refused with Cancelled. Does not wait for the
  // end.
  void Stop();
  bool stopping() const { return stop_; }
  BackupStats stats() const;

 private:
  struct Job {
    std::function<void()> run;
    std::function<void(absl::Status)> refuse;
  };
  void Push(Job job);
  void Run();
  void ScanFolder();
  absl::StatusOr<BackupInfo> MakeOne(const CreateRequest& request);
  absl::StatusOr<RestoreResult> RestoreOne(const RestoreRequest& request);
  absl::Status CheckCluster(const RestoreRequest& request, const BackupInfo& backup);

  store::Store* const store_;
  const std::string aurora_path_;
  const std::function<int64_t()> unix_ms_;
  std::string watched_dir_;  // on the thread
  std::atomic<bool> stop_{false};
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Job> jobs_;  // guarded by mutex_
  BackupStats stats_;     // guarded by mutex_
  std::thread thread_;    // last, because the thread uses all members above
};

}  // namespace aurora::backup
