#include "controlplane/bucket/driver/log_queries.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/bucket/driver/own_cluster.h"
#include "controlplane/bucket/log_archive/prompts.h"
#include "controlplane/bucket/log_archive/repricing.h"
#include "shared/base/status.h"

namespace aurora::bucket {
namespace {

// An open page of the dashboard must not list the bucket at each refresh.
constexpr std::chrono::seconds kListReusedFor(30);
// A query that has no result yet waits so long, whatever its time limit is.
constexpr std::chrono::seconds kFirstObjectsWithin(4);
constexpr Duration kRepricingReadWithin = Duration::Seconds(5);

// A node that has stopped or lost its disk has added a last piece, so a list is reused only for the same logs.
std::string OccasionOf(const traffic::FormerScope& scope, int64_t now_us) {
  constexpr int64_t kEmptyWithinUs = 1'000'000;  // An empty log begins now.
  std::string occasion;
  for (const auto& [node_id, first_id] : scope.present) {
    absl::StrAppend(&occasion, node_id, " ", first_id > now_us - kEmptyWithinUs ? 0 : first_id, " ");
  }
  return occasion;
}

class CachedObjects final : public log_archive::Objects {
 public:
  using Clock = ObjectCache::Clock;

  CachedObjects(ObjectCache& cache, std::string occasion, Duration time_limit)
      : cache_(cache),
        occasion_(std::move(occasion)),
        deadline_(Clock::now() + std::chrono::microseconds(time_limit.micros())),
        longer_deadline_(std::max(deadline_, Clock::now() + kFirstObjectsWithin)) {}

  absl::StatusOr<std::vector<s3::Listed>> List(const std::string& prefix, Age age) override {
    return cache_.List(prefix, occasion_, age == Age::kFresh ? Clock::now() : Clock::now() - kListReusedFor);
  }
  absl::StatusOr<std::string> Get(const std::string& name, const std::string& version, Wait wait) override {
    return cache_.Get(name, version, wait == Wait::kLonger ? longer_deadline_ : deadline_);
  }
  void Prefetch(const std::string& name, const std::string& version) override { cache_.Prefetch(name, version); }
  bool IsTimeOut() const override { return Clock::now() >= deadline_; }

 private:
  ObjectCache& cache_;
  const std::string occasion_;
  const Clock::time_point deadline_;
  const Clock::time_point longer_deadline_;
};

}  // namespace

absl::StatusOr<log_archive::Layout> LogQueries::OwnLayout() {
  const std::lock_guard lock(mutex_);
  if (cluster_id_.empty()) {
    AURORA_ASSIGN_OR_RETURN(cluster_id_, ReadOwnClusterId(config_));
  }
  return log_archive::Layout(cluster_id_);
}

absl::StatusOr<std::unique_ptr<log_archive::Reader>> LogQueries::OpenReader(traffic::FormerScope scope,
                                                                            Duration time_limit) {
  AURORA_ASSIGN_OR_RETURN(log_archive::Layout layout, OwnLayout());
  const int64_t now_us = absl::ToUnixMicros(absl::Now());
  // The bucket keeps whole days, but a row must not return after its node has deleted it for its age.
  scope.first_id = std::max(scope.first_id, now_us - config_.storage.traffic_max_age.micros());
  auto objects = std::make_unique<CachedObjects>(cache_, OccasionOf(scope, now_us), time_limit);
  return std::make_unique<log_archive::Reader>(std::move(objects), connection_.vault(), std::move(layout),
                                               std::move(scope));
}

absl::StatusOr<std::unique_ptr<traffic::FormerLog>> LogQueries::Open(traffic::FormerScope scope, Duration time_limit) {
  return OpenReader(std::move(scope), time_limit);
}

absl::Status LogQueries::FindTexts(v1::ExplainResponse& out) {
  const int64_t age_us = absl::ToUnixMicros(absl::Now()) - traffic::MicrosOf(out.served().started_at());
  const Duration max_age = config_.storage.bucket_prompts_max_age;
  if (max_age == Duration() || age_us > max_age.micros()) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const log_archive::Layout layout, OwnLayout());
  Connection connection(config_, traffic_, cancel_);
  return log_archive::FindPrompt(connection.vault(), layout, out);
}

absl::StatusOr<traffic::FormerRepricing> LogQueries::Reprice(traffic::FormerScope scope, const traffic::LogQuery& rows,
                                                             const traffic::PriceBatches& price) {
  const std::lock_guard lock(repricing_);
  AURORA_ASSIGN_OR_RETURN(const log_archive::Layout layout, OwnLayout());
  AURORA_ASSIGN_OR_RETURN(const auto reader, OpenReader(std::move(scope), kRepricingReadWithin));
  absl::StatusOr<traffic::FormerRepricing> result =
      log_archive::Reprice(*reader, connection_.vault(), layout, rows, price, absl::ToUnixMillis(absl::Now()));
  cache_.ForgetList();
  return result;
}

absl::StatusOr<std::optional<sums::Interval>> LogQueries::FindOwnRepriced(Afterwards afterwards) {
  AURORA_ASSIGN_OR_RETURN(const log_archive::Layout layout, OwnLayout());
  const std::string& node_id = config_.cluster.node_id;
  const std::lock_guard lock(repricing_);
  s3::ObjectStore& store = connection_.vault().store();
  AURORA_ASSIGN_OR_RETURN(const auto range, log_archive::FindRepriced(store, layout, node_id));
  if (range.has_value() && afterwards == Afterwards::kForget) {
    // A mark that stays only causes another repricing.
    log_archive::DeleteMarks(store, layout.RepricedPrefix(node_id), range->last + 1).IgnoreError();
  }
  return range;
}

traffic::BucketErasures LogQueries::Erase(SharedSelection all, SharedSelection in_own_log) {
  traffic::BucketErasures progress = writer_.Erase(std::move(all), std::move(in_own_log));
  const std::lock_guard lock(mutex_);
  if (std::exchange(finished_erasures_, progress.finished_ids.size()) != progress.finished_ids.size()) {
    cache_.Clear();
  }
  return progress;
}

void LogQueries::Stop() {
  queries_.Stop();
  cache_.Stop();
}

}  // namespace aurora::bucket
