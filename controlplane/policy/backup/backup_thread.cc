#include "controlplane/policy/backup/backup_thread.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <filesystem>
#include <limits>
#include <utility>

#include "controlplane/policy/backup/schedule.h"
#include "shared/base/status.h"
#include "shared/log/log.h"

namespace aurora::backup {
namespace {

constexpr size_t kRestorePage = 1'000;
constexpr std::chrono::minutes kScanEvery{1};  // operators import and remove files too

// Sends a request to the store and waits for the answer.
template <class T, class Ask>
T Wait(Ask ask) {
  std::promise<T> answer;
  ask([&answer](T value) { answer.set_value(std::move(value)); });
  return answer.get_future().get();
}

absl::Status RemoveExpired(const std::string& dir, const BackupInfo& made, int64_t keep) {
  AURORA_ASSIGN_OR_RETURN(std::vector<BackupFile> files, ListBackups(dir));
  absl::Status status;
  for (const std::string& path : ExpiredBackups(std::move(files), made, keep)) {
    log::Info("deleting an expired backup", {{"path", path}});
    status.Update(RemoveBackup(path));
  }
  return status;
}

}  // namespace

BackupThread::BackupThread(store::Store* store, std::string aurora_path, std::function<int64_t()> unix_ms,
                           int64_t newest_ms)
    : store_(store), aurora_path_(std::move(aurora_path)), unix_ms_(std::move(unix_ms)) {
  stats_.last_unix_ms = newest_ms;
  thread_ = std::thread([this]() noexcept { Run(); });
}

BackupThread::~BackupThread() {
  Stop();
  thread_.join();
}

void BackupThread::Stop() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stop_ = true;
  }
  changed_.notify_all();
}

void BackupThread::Push(Job job) {
  absl::Status refused;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (stop_) {
      refused = absl::CancelledError("the process is shutting down");
    } else if (jobs_.size() >= kBackupQueueMax) {
      refused = ResourceExhausted(std::to_string(kBackupQueueMax) + " backups are already queued");
    } else {
      jobs_.push_back(std::move(job));
      changed_.notify_all();  // under the lock: once the job is done, its owner may destroy this object
    }
  }
  if (!refused.ok()) {
    job.refuse(refused);
  }
}

void BackupThread::Run() {
  std::unique_lock<std::mutex> lock(mutex_);
  while (true) {
    if (!changed_.wait_for(lock, kScanEvery, [&] { return stop_ || !jobs_.empty(); })) {
      lock.unlock();
      ScanFolder();
      lock.lock();
      continue;
    }
    if (jobs_.empty()) {
      return;
    }
    const Job job = std::move(jobs_.front());
    jobs_.pop_front();
    const bool stopping = stop_;
    lock.unlock();
    if (stopping) {
      job.refuse(absl::CancelledError("the process is shutting down"));
    } else {
      job.run();
    }
    lock.lock();
  }
}

void BackupThread::Watch(std::string dir, Duration interval) {
  Push({[this, dir = std::move(dir)] {
          watched_dir_ = dir;
          ScanFolder();
        },
        [](const absl::Status&) {}});
  const std::lock_guard<std::mutex> lock(mutex_);
  stats_.interval = interval;
}

void BackupThread::ScanFolder() {
  if (watched_dir_.empty()) {
    return;
  }
  const std::vector<BackupFile> files = ListBackups(watched_dir_).value_or(std::vector<BackupFile>());
  const int64_t now_ms = unix_ms_();
  const std::lock_guard<std::mutex> lock(mutex_);
  stats_.newest_ms = stats_.newest_scheduled_ms = 0;
  stats_.newest_incomplete = false;
  for (const BackupFile& file : files) {
    // One from a clock that was ahead would hide all later ones.
    const int64_t created_ms = file.info.created_ms > now_ms ? 0 : file.info.created_ms;
    if (created_ms > stats_.newest_ms) {
      stats_.newest_ms = created_ms;
      stats_.newest_incomplete = !file.info.contents.lacks.empty();
    }
    if (file.name.starts_with(kScheduledPrefix)) {
      stats_.newest_scheduled_ms = std::max(stats_.newest_scheduled_ms, created_ms);
    }
  }
}

void BackupThread::Create(CreateRequest request, InfoCallback done) {
  Push({[this, request = std::move(request), done] { done(MakeOne(request)); },
        [done](const absl::Status& why) { done(why); }});
}

void BackupThread::Verify(std::string path, InfoCallback done) {
  Push({[path = std::move(path), done] { done(VerifyBackup(path)); }, [done](const absl::Status& why) { done(why); }});
}

void BackupThread::Delete(std::string path, DoneCallback done) {
  Push({[this, path = std::move(path), done] {
          const absl::Status removed = RemoveBackup(path);
          ScanFolder();
          done(removed);
        },
        done});
}

void BackupThread::Restore(RestoreRequest request, RestoreCallback done) {
  Push({[this, request = std::move(request), done] { done(RestoreOne(request)); },
        [done](const absl::Status& why) { done(why); }});
}

BackupStats BackupThread::stats() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  BackupStats stats = stats_;
  stats.age_seconds = stats.newest_ms == 0 ? std::numeric_limits<double>::infinity()
                                           : static_cast<double>(unix_ms_() - stats.newest_ms) / 1000;
  return stats;
}

absl::StatusOr<BackupInfo> BackupThread::MakeOne(const CreateRequest& request) {
  const auto begin = std::chrono::steady_clock::now();
  const int64_t now_ms = unix_ms_();
  const std::string dir = std::filesystem::path(request.path).parent_path().string();
  const absl::Status room = CheckBackupRoom(dir, aurora_path_, request.reserve);
  const RecordSource records{request.collect, std::bind_front(CheckFreeSpace, dir, aurora_path_, request.reserve)};
  absl::StatusOr<BackupInfo> info =
      room.ok() ? CreateBackup(aurora_path_, request.path, now_ms, [this] { return !stop_; }, records) : room;
  if (info.ok() && request.keep > 0) {
    if (const absl::Status removed = RemoveExpired(dir, *info, request.keep); !removed.ok()) {
      store_->AppendEvent("warning", "backup_delete_failed",
                          "deleting an expired backup: " + std::string(Std(removed.message())));
    }
  }
  ScanFolder();
  const std::lock_guard<std::mutex> lock(mutex_);
  if (info.ok()) {
    stats_.last_unix_ms = now_ms;
    stats_.last_seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
    stats_.last_bytes = info->bytes;
  } else {
    ++stats_.failures;
  }
  return info;
}

bool NeedsNewCluster(Home of_backup, Home of_node) {
  // This node made the backup before it had a cluster, so the rows are its own.
  const bool is_from_before = of_backup.cluster_id.empty() && of_backup.node_uid == of_node.node_uid;
  return !is_from_before && of_backup.cluster_id != of_node.cluster_id;
}

absl::StatusOr<std::string> ReadClusterId(store::Reader& reader) {
  absl::StatusOr<std::string> id = reader.Meta(schema::kMetaClusterId);
  return absl::IsNotFound(id.status()) ? absl::StatusOr<std::string>(std::string()) : id;
}

absl::Status BackupThread::CheckCluster(const RestoreRequest& request, const BackupInfo& backup) {
  std::string cluster_id;
  AURORA_RETURN_IF_ERROR(Wait<absl::Status>([&](auto done) {
    store_->Read(
        [&cluster_id](store::Reader& reader) {
          const absl::StatusOr<std::string> id = ReadClusterId(reader);
          cluster_id = id.value_or("");
          return id.status();
        },
        done);
  }));
  if (request.new_cluster ||
      !NeedsNewCluster({backup.cluster_id, backup.node_uid}, {cluster_id, store_->origin().node_uid})) {
    return absl::OkStatus();
  }
  const auto name = [](const std::string& id) { return id.empty() ? "no cluster" : "cluster " + id; };
  return FailedPrecondition(request.path + " belongs to " + name(backup.cluster_id) + ", this node to " +
                            name(cluster_id) + "; --new-cluster restores it anyway");
}

absl::StatusOr<RestoreResult> BackupThread::RestoreOne(const RestoreRequest& request) {
  RestoreResult result;
  AURORA_ASSIGN_OR_RETURN(result.backup, VerifyBackup(request.path));
  AURORA_RETURN_IF_ERROR(CheckCluster(request, result.backup));
  AURORA_RETURN_IF_ERROR(Wait<absl::Status>([&](auto done) { store_->AppendAudit(request.audit, done); }));
  if (request.merge_records) {
    AURORA_ASSIGN_OR_RETURN(result.added, request.merge_records(BackupRecords(request.path)));
  }
  if (!request.new_cluster) {
    AURORA_RETURN_IF_ERROR(Wait<absl::Status>([&](auto done) {
      store_->SetMeta(std::string(schema::kMetaRestored), "restored from a backup", done);
    }));
  }
  replication::RowRef after;
  while (true) {
    if (stop_) {
      return absl::CancelledError("the process is shutting down; restore again to continue");
    }
    AURORA_ASSIGN_OR_RETURN(std::vector<replication::WireRow> page, BackupRows(request.path, after, kRestorePage));
    const bool last = page.size() < kRestorePage;
    if (!last) {
      after = {page.back().kind, page.back().id};
    }
    result.rows += page.size();
    AURORA_ASSIGN_OR_RETURN(const store::MergeResult merged, Wait<absl::StatusOr<store::MergeResult>>([&](auto done) {
                              store_->Merge(std::move(page), "", std::nullopt, done);
                            }));
    result.changed += merged.changed;
    result.conflicts += merged.conflicts.count;
    if (last) {
      return result;
    }
  }
}

}  // namespace aurora::backup
