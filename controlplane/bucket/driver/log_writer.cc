#include "controlplane/bucket/driver/log_writer.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "controlplane/bucket/driver/own_cluster.h"
#include "controlplane/bucket/log_archive/erasing.h"
#include "shared/base/status.h"
#include "shared/log/log.h"

namespace aurora::bucket {
namespace {

constexpr Duration kLogUploadEvery = Duration::Seconds(60);
constexpr Duration kLogUploadRetry = Duration::Seconds(5);
constexpr Duration kLogMergeEvery = Duration::Seconds(3600);
constexpr Duration kLogMergeRetry = Duration::Seconds(60);
constexpr Duration kLogErasureRetry = Duration::Seconds(2);
// A node that waits for the holder's erasure asks at each tick at first.
constexpr int kPromptErasureAttempts = 60;
constexpr Duration kSlowErasureRetry = Duration::Seconds(10);
constexpr std::chrono::milliseconds kLastUploadRetry(300);

}  // namespace

LogWriter::LogWriter(const config::Config& config, s3::Traffic& traffic, const std::atomic<bool>& cancel, Instant now)
    : config_(config),
      cancel_(cancel),
      upload_connection_(config, traffic, cancel),
      compaction_connection_(config, traffic, cancel),
      next_upload_(now),
      next_merge_(now),
      next_re_encryption_(config.storage.encryption_key_previous.empty() ? Instant::Never() : now) {}

void LogWriter::Tick(Instant now, bool holds_claim) {
  const std::lock_guard lock(mutex_);
  if (!holds_claim) {
    compaction_obstacle_.clear();
  }
  if (now >= next_upload_ && !std::exchange(is_uploading_, true)) {
    next_upload_ = now + kLogUploadEvery;
    uploads_.PostOrDrop([this, now] { UploadWhenDue(now); });
  }

  const auto is_erased = [this](const auto& entry) { return erased_.finished_ids.contains(entry.first); };
  const bool has_erasure = !std::ranges::all_of(own_erasures_->by_id(), is_erased);
  if (has_erasure && now >= next_erasure_ && !std::exchange(is_erasing_, true)) {
    uploads_.PostOrDrop([this, now, selection = own_erasures_] { EraseWhenDue(now, *selection); });
  }

  const bool merges = now >= next_merge_ || (erasures_ != compacted_erasures_ && now >= next_erasing_merge_);
  if (holds_claim && (merges || now >= next_re_encryption_) && !std::exchange(is_compacting_, true)) {
    compactions_.PostOrDrop([this, now, merges, erasures = erasures_] { CompactWhenDue(now, merges, erasures); });
  }
}

void LogWriter::UploadSoon() {
  const std::lock_guard lock(mutex_);
  next_upload_ = Instant();
}

traffic::BucketErasures LogWriter::Erase(SharedSelection all, SharedSelection in_own_log) {
  const std::lock_guard lock(mutex_);
  erasures_ = std::move(all);
  if (in_own_log != own_erasures_) {
    own_erasures_ = std::move(in_own_log);
    next_erasure_ = Instant();
    erasure_attempts_ = 0;
  }
  return {erased_.finished_ids, erased_.obstacle.empty() ? compaction_obstacle_ : erased_.obstacle};
}

void LogWriter::EraseWhenDue(Instant now, const erasure::Selection& selection) {
  const absl::StatusOr<std::set<std::string>> finished = EraseOwnObjects(selection);
  const std::lock_guard lock(mutex_);
  is_erasing_ = false;
  erased_.obstacle = finished.ok() ? "" : absl::StrCat("the bucket fails: ", finished.status().message());
  if (finished.ok()) {
    erased_.finished_ids.insert(finished->begin(), finished->end());
  }
  if (++erasure_attempts_ > kPromptErasureAttempts) {
    next_erasure_ = now + kSlowErasureRetry;
  }
}

absl::StatusOr<std::set<std::string>> LogWriter::EraseOwnObjects(const erasure::Selection& selection) {
  AURORA_RETURN_IF_ERROR(OpenUploader());
  AURORA_RETURN_IF_ERROR(uploader_->Erase(selection));
  AURORA_ASSIGN_OR_RETURN(const std::string cluster_id, ReadOwnClusterId(config_));
  AURORA_ASSIGN_OR_RETURN(std::set<std::string> ids,
                          log_archive::ReadErasedIds(upload_connection_.vault(), log_archive::Layout(cluster_id)));
  std::erase_if(ids, [&selection](const std::string& id) { return !selection.by_id().contains(id); });
  return ids;
}

void LogWriter::UploadWhenDue(Instant now) {
  const absl::Status status = Upload();
  const std::lock_guard lock(mutex_);
  is_uploading_ = false;
  problem_ = status.ok() ? ""
                         : absl::StrCat("the request log of ", config_.cluster.node_id,
                                        " is not in the bucket: ", status.message());
  if (!status.ok()) {
    next_upload_ = std::min(next_upload_, now + kLogUploadRetry);
  }
}

absl::Status LogWriter::OpenUploader() {
  if (uploader_.has_value()) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const std::string cluster_id, ReadOwnClusterId(config_));

  const auto may_write = [this] {
    absl::Status status = is_own_bucket_ ? absl::OkStatus() : CheckOwnBucket(config_, upload_connection_.vault());
    is_own_bucket_ = status.ok();
    return status;
  };
  const config::Storage& storage = config_.storage;
  uploader_.emplace(log_archive::Uploader::Settings{.traffic_path = storage.state_dir + "/traffic.db",
                                                    .state_path = storage.state_dir + "/log_upload.pb",
                                                    .bucket_url = storage.bucket_url,
                                                    .cluster_id = cluster_id,
                                                    .node_id = config_.cluster.node_id,
                                                    .region = config_.cluster.region,
                                                    .prompts_max_age = storage.bucket_prompts_max_age,
                                                    .may_write = may_write},
                    upload_connection_.vault());
  return absl::OkStatus();
}

absl::Status LogWriter::Upload() {
  if (!OpenUploader().ok()) {
    return absl::OkStatus();  // The node has served nothing for this cluster.
  }
  return uploader_->Run(absl::ToUnixMillis(absl::Now()));
}

void LogWriter::CompactWhenDue(Instant now, bool merges, const SharedSelection& erasures) {
  const absl::Status status = Compact(merges, erasures);
  const bool has_failed = !status.ok() && !absl::IsAborted(status) && !cancel_;
  if (has_failed) {
    log::Warn("the request log in the bucket cannot be merged", {{"why", status}});
  }

  const std::lock_guard lock(mutex_);
  is_compacting_ = false;
  if (merges) {
    next_merge_ = now + (status.ok() ? kLogMergeEvery : kLogMergeRetry);
    next_erasing_merge_ = status.ok() ? now : now + (has_failed ? kSlowErasureRetry : kLogErasureRetry);
    compaction_obstacle_ = has_failed ? absl::StrCat("the bucket fails: ", status.message()) : "";
  }
  if (merges && status.ok()) {
    compacted_erasures_ = erasures;
  }
  if (next_re_encryption_ != Instant::Never()) {
    next_re_encryption_ = now + kLogUploadEvery;
  }
}

absl::Status LogWriter::Compact(bool merges, const SharedSelection& erasures) {
  const config::Storage& storage = config_.storage;
  if (!compactor_.has_value()) {
    AURORA_ASSIGN_OR_RETURN(const std::string cluster_id, ReadOwnClusterId(config_));
    compactor_.emplace(compaction_connection_.vault(), cluster_id,
                       log_archive::Compactor::Retention{storage.traffic_max_age, storage.bucket_prompts_max_age});
  }
  compactor_->SetErasures(erasures);

  if (!storage.encryption_key_previous.empty()) {
    AURORA_RETURN_IF_ERROR(compactor_->ReEncrypt());
  }
  return merges ? compactor_->Run(absl::ToUnixMillis(absl::Now())) : absl::OkStatus();
}

void LogWriter::Finish() {
  const auto post = [this](traffic::Worker& worker, std::function<void()> step) {
    service::Executor::Task task = [this, step = std::move(step)](bool run) {
      if (run) {
        step();
      }
      EndFinishStep();
    };
    const std::lock_guard counting(mutex_);
    finish_steps_ += worker.Post(task) ? 1 : 0;
  };

  std::unique_lock lock(mutex_);
  const SharedSelection erasures = erasures_;
  const SharedSelection own_erasures = own_erasures_;
  lock.unlock();

  post(uploads_, [this, own_erasures] {
    absl::Status status = Upload();
    while (!status.ok() && !absl::IsFailedPrecondition(status) && !cancel_) {
      std::this_thread::sleep_for(kLastUploadRetry);
      status = Upload();
    }
    if (!status.ok()) {
      log::Warn("the bucket lacks this node's last requests", {{"why", status}});
    }
    if (status.ok() && uploader_.has_value()) {
      uploader_->Erase(*own_erasures).IgnoreError();  // Otherwise the holder's next merge does it.
    }
  });

  // The next deployment may no longer have the previous key.
  if (!config_.storage.encryption_key_previous.empty()) {
    post(compactions_, [this, erasures] { Compact(/*merges=*/false, erasures).IgnoreError(); });
  }
}

void LogWriter::EndFinishStep() {
  const std::lock_guard lock(mutex_);
  --finish_steps_;
  finished_.notify_all();
}

void LogWriter::AwaitFinish() {
  std::unique_lock lock(mutex_);
  finished_.wait(lock, [this] { return finish_steps_ == 0; });
}

void LogWriter::Stop() {
  uploads_.Stop();
  compactions_.Stop();
}

std::string LogWriter::Problem() const {
  const std::lock_guard lock(mutex_);
  return problem_;
}

}  // namespace aurora::bucket
