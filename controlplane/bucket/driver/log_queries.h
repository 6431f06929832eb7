// LogQueries: lets the admin API read and reprice the request logs in the bucket.
// Source: docs/internals/request-log.md#in-the-bucket. Thread, errors: see traffic::FormerLogs.
// Bounds: two queries run at once.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "controlplane/admin/usage/former_logs.h"
#include "controlplane/bucket/driver/log_writer.h"
#include "controlplane/bucket/driver/object_cache.h"
#include "controlplane/bucket/log_archive/reader.h"

namespace aurora::bucket {

class LogQueries final : public traffic::FormerLogs {
 public:
  LogQueries(const config::Config& config, s3::Traffic& traffic, const std::atomic<bool>& cancel, LogWriter& writer)
      : config_(config),
        traffic_(traffic),
        cancel_(cancel),
        writer_(writer),
        connection_(config, traffic, cancel),
        cache_(config, traffic, cancel) {}

  service::Executor& executor() override { return queries_; }
  absl::StatusOr<std::unique_ptr<traffic::FormerLog>> Open(traffic::FormerScope scope, Duration time_limit) override;
  absl::Status FindTexts(v1::ExplainResponse& out) override;
  absl::StatusOr<traffic::FormerRepricing> Reprice(traffic::FormerScope scope, const traffic::LogQuery& rows,
                                                   const traffic::PriceBatches& price) override;
  absl::StatusOr<std::optional<sums::Interval>> FindOwnRepriced(Afterwards afterwards) override;
  void OnOwnLogChanged() override { writer_.UploadSoon(); }
  void OnBucketChanged() override { cache_.ForgetList(); }
  traffic::BucketErasures Erase(SharedSelection all, SharedSelection in_own_log) override;

  void Stop();

 private:
  absl::StatusOr<log_archive::Layout> OwnLayout();
  absl::StatusOr<std::unique_ptr<log_archive::Reader>> OpenReader(traffic::FormerScope scope, Duration time_limit);

  const config::Config& config_;
  s3::Traffic& traffic_;
  const std::atomic<bool>& cancel_;
  LogWriter& writer_;

  // A repricing must see what the one before it has written. Without this lock, only the vault's keys are used.
  std::mutex repricing_;
  Connection connection_;

  std::mutex mutex_;
  std::string cluster_id_;        // guarded by mutex_
  size_t finished_erasures_ = 0;  // guarded by mutex_; the cache has nothing of them

  ObjectCache cache_;
  traffic::Worker queries_{/*waiting_max=*/64, /*threads=*/2};
};

}  // namespace aurora::bucket
