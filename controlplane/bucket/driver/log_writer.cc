#include "controlplane/bucket/driver/log_writer.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "controlplane/bucket/driver/own_cluster.h"
#include "shared/base/status.h"
#include "shared/log/log.h"

namespace aurora::bucket {
namespace {

constexpr Duration kLogUploadEvery = Duration::Seconds(60);
constexpr Duration kLogUploadRetry = Duration::Seconds(5);
constexpr Duration kLogMergeEvery = Duration::Seconds(3600);
constexpr Duration kLogMergeRetry = Duration::Seconds(60);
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
  if (now >= next_upload_ && !std::exchange(is_uploading_, true)) {
    next_upload_ = now + kLogUploadEvery;
    uploads_.PostOrDrop([this, now] { UploadWhenDue(now); });
  }

  const bool merges = now >= next_merge_;
  if (holds_claim && (merges || now >= next_re_encryption_) && !std::exchange(is_compacting_, true)) {
    compactions_.PostOrDrop([this, now, merges] { CompactWhenDue(now, merges); });
  }
}

void LogWriter::UploadSoon() {
  const std::lock_guard lock(mutex_);
  next_upload_ = Instant();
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

absl::Status LogWriter::Upload() {
  if (!uploader_.has_value()) {
    const absl::StatusOr<std::string> cluster_id = ReadOwnClusterId(config_);
    if (!cluster_id.ok()) {
      return absl::OkStatus();  // The node has served nothing for this cluster.
    }

    const auto may_write = [this] {
      absl::Status status = is_own_bucket_ ? absl::OkStatus() : CheckOwnBucket(config_, upload_connection_.vault());
      is_own_bucket_ = status.ok();
      return status;
    };
    const config::Storage& storage = config_.storage;
    uploader_.emplace(log_archive::Uploader::Settings{.traffic_path = storage.state_dir + "/traffic.db",
                                                      .state_path = storage.state_dir + "/log_upload.pb",
                                                      .bucket_url = storage.bucket_url,
                                                      .cluster_id = *cluster_id,
                                                      .node_id = config_.cluster.node_id,
                                                      .region = config_.cluster.region,
                                                      .prompts_max_age = storage.bucket_prompts_max_age,
                                                      .may_write = may_write},
                      upload_connection_.vault());
  }
  return uploader_->Run(absl::ToUnixMillis(absl::Now()));
}

void LogWriter::CompactWhenDue(Instant now, bool merges) {
  const absl::Status status = Compact(merges);
  if (!status.ok() && !absl::IsAborted(status) && !cancel_) {
    log::Warn("the request log in the bucket cannot be merged", {{"why", status}});
  }

  const std::lock_guard lock(mutex_);
  is_compacting_ = false;
  if (merges) {
    next_merge_ = now + (status.ok() ? kLogMergeEvery : kLogMergeRetry);
  }
  if (next_re_encryption_ != Instant::Never()) {
    next_re_encryption_ = now + kLogUploadEvery;
  }
}

absl::Status LogWriter::Compact(bool merges) {
  const config::Storage& storage = config_.storage;
  if (!compactor_.has_value()) {
    AURORA_ASSIGN_OR_RETURN(const std::string cluster_id, ReadOwnClusterId(config_));
    compactor_.emplace(compaction_connection_.vault(), cluster_id,
                       log_archive::Compactor::Retention{storage.traffic_max_age, storage.bucket_prompts_max_age});
  }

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
    const std::lock_guard lock(mutex_);
    finish_steps_ += worker.Post(task) ? 1 : 0;
  };

  post(uploads_, [this] {
    absl::Status status = Upload();
    while (!status.ok() && !absl::IsFailedPrecondition(status) && !cancel_) {
      std::this_thread::sleep_for(kLastUploadRetry);
      status = Upload();
    }
    if (!status.ok()) {
      log::Warn("the bucket lacks this node's last requests", {{"why", status}});
    }
  });

  // The next deployment may no longer have the previous key.
  if (!config_.storage.encryption_key_previous.empty()) {
    post(compactions_, [this] { Compact(/*merges=*/false).IgnoreError(); });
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
