#include "controlplane/bucket/driver/service.h"

#include <chrono>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/bucket/driver/key_check.h"
#include "controlplane/bucket/driver/metrics.h"
#include "controlplane/bucket/sources/history_source.h"
#include "controlplane/bucket/sources/policy_source.h"
#include "controlplane/bucket/sources/spending_source.h"
#include "shared/config/stored/cluster_dir.h"
#include "shared/log/log.h"

namespace aurora::bucket {
namespace {

constexpr Duration kFinishWithin = Duration::Seconds(8);
constexpr Duration kRetry = Duration::Millis(300);

// Collects the two halves of a write's propagation, which arrive in either order.
class PropagationJoin {
 public:
  explicit PropagationJoin(std::function<void(v1::Propagation)> done) : done_(std::move(done)) {}

  void Add(const v1::Propagation& half) {
    std::unique_lock lock(mutex_);
    propagation_.MergeFrom(half);
    const bool is_complete = ++halves_ == 2;
    lock.unlock();
    if (is_complete) {
      done_(std::move(propagation_));
    }
  }

 private:
  const std::function<void(v1::Propagation)> done_;
  std::mutex mutex_;
  v1::Propagation propagation_;
  int halves_ = 0;
};

}  // namespace

Service::Service(Deps deps)
    : deps_(std::move(deps)),
      began_empty_(!config::WhyAwaitsBucket(deps_.config).empty()),
      is_loaded_(!began_empty_),
      waiter_(deps_.mailbox),
      revocations_(deps_.loop, deps_.mailbox, [this] { Wake(); }),
      backups_(deps_.config, deps_.store, traffic_, is_stopped_),
      log_writer_(deps_.config, traffic_, is_stopped_, uv::Loop::Now()),
      log_queries_(deps_.config, traffic_, is_stopped_, log_writer_),
      finish_limit_(deps_.loop, [this] { OnFinished(); }) {}

void Service::Start(const peers::Dispatcher& calls) {
  thread_ = std::thread([this, &calls]() noexcept { Run(calls); });
}

void Service::Run(const peers::Dispatcher& calls) {
  Connection connection(deps_.config, traffic_, is_stopped_);
  ClusterNode node({deps_.config, waiter_, deps_.cluster, deps_.store, deps_.page});
  PolicySource policy(waiter_, deps_.store, node);
  SpendingSource spending(deps_.config);
  HistorySource history(waiter_, calls, node, deps_.config.cluster.node_id);
  Keeper::Settings settings = KeeperSettingsOf(deps_.config, deps_.node_uid);
  settings.may_create_head = [this] { return CheckKeyDecryptsPolicy(deps_.config.storage); };
  Keeper keeper(std::move(settings), connection.vault(), node, {&policy, &spending, &history});

  for (Duration pause; Pause(pause) && !is_finishing_;) {
    std::optional<Duration> retry;
    if (revocations_.IsAnyWaiting()) {
      const absl::StatusOr<uint64_t> position = keeper.StoreRevocations();
      revocations_.OnStored(position);
      retry = position.ok() ? std::nullopt : std::optional(kRetry);
    }
    pause = std::min(keeper.Step(), retry.value_or(Duration::Max()));
    Publish(keeper.report(), node);
  }
  if (is_stopped_) {
    return;
  }

  // The time limit ends the attempts through Stop.
  absl::Status status;
  do {
    if (!deps_.page.DataPlaneAlive()) {
      spending.UseSavedTotals();
    }
    status = keeper.Finish();
  } while (!status.ok() && !absl::IsFailedPrecondition(status) && Pause(kRetry));

  if (!status.ok()) {
    log::Warn("the bucket lacks some of this node's last changes", {{"why", status}});
  }
  log_writer_.AwaitFinish();
  (void)deps_.mailbox.Post([this] { OnFinished(); });  // Otherwise the time limit ends the wait.
}

bool Service::Pause(Duration time) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, std::chrono::microseconds(time.micros()), [this] { return is_woken_; });
  is_woken_ = false;
  return !is_stopped_;
}

void Service::Wake() {
  const std::lock_guard lock(mutex_);
  is_woken_ = true;
  changed_.notify_all();
}

void Service::Publish(const Keeper::Report& report, Node& node) {
  if (is_stopped_) {
    return;
  }
  std::unique_lock lock(mutex_);
  const Keeper::Report before = std::exchange(report_, report);
  lock.unlock();

  if (!is_loaded_ && (report != before || report.awaits.empty())) {
    is_loaded_ = PublishAwaits(deps_.config, report.awaits).ok() && report.awaits.empty();
    if (!report.awaits.empty()) {
      log::Write(report.is_stuck ? log::Level::kWarn : log::Level::kInfo, "this node waits for its bucket",
                 {{"why", report.awaits}});
    }
  }

  if (before.problem.empty() && !report.problem.empty()) {
    node.Event("warning", "bucket_failing", Warning());
  } else if (!before.problem.empty() && report.problem.empty()) {
    node.Event("info", "bucket_recovered", "the bucket works again");
  }
}

void Service::Tick() {
  std::unique_lock lock(mutex_);
  const bool writes = report_.writes;
  lock.unlock();
  if (writes) {
    backups_.Tick(uv::Loop::Now());
  }
  if (!is_finishing_) {
    log_writer_.Tick(uv::Loop::Now(), writes);
  }
}

void Service::Finish(const std::function<void()>& done) {
  const auto begin = [this, done] {
    on_finished_ = done;
    finish_limit_.Start(kFinishWithin);
    log_writer_.Finish();
    is_finishing_ = true;
    Wake();
  };
  if (!deps_.mailbox.Post(begin)) {
    done();
  }
}

void Service::OnFinished() {
  finish_limit_.Stop();
  revocations_.Stop();
  if (on_finished_ != nullptr) {
    std::exchange(on_finished_, nullptr)();
  }
}

void Service::Stop() {
  is_stopped_ = true;
  waiter_.Stop();
  Wake();
  if (thread_.joinable()) {
    thread_.join();
  }
  backups_.Stop();
  log_queries_.Stop();
  log_writer_.Stop();
  revocations_.Stop();
}

bool Service::HoldsClaim() const {
  const std::lock_guard lock(mutex_);
  return report_.writes && report_.problem.empty();
}

std::string Service::Warning() const {
  std::unique_lock lock(mutex_);
  const Keeper::Report report = report_;
  lock.unlock();
  if (report.problem.empty()) {
    const std::string of_backups = report.writes ? backups_.Problem() : "";
    return of_backups.empty() ? log_writer_.Problem() : of_backups;
  }
  return absl::StrCat(deps_.config.cluster.node_id, " cannot use the bucket ", deps_.config.storage.bucket_url, ": ",
                      report.problem);
}

bool Service::TakeTurn(const std::string& task) {
  constexpr const char* kTurnName = "turn";
  if (!began_empty_) {
    return true;  // A node with state must not wait for a bucket that hangs.
  }

  Connection connection(deps_.config, traffic_, is_stopped_);
  v1::BucketTurn turn;
  const absl::StatusOr<std::string> etag = connection.vault().Read(kTurnName, turn);
  if (etag.ok() && turn.task() == task) {
    return turn.node_uid() == deps_.node_uid;
  }

  if (etag.ok()) {
    connection.vault().CheckConditionalWrites().IgnoreError();  // It learns how this store wants If-Match.
  }
  turn.set_task(task);
  turn.set_node_uid(deps_.node_uid);
  const bool is_known = etag.ok() || absl::IsNotFound(etag.status());
  const s3::Condition condition = is_known ? s3::Condition(etag.value_or("")) : std::nullopt;
  return !absl::IsAborted(connection.vault().Write(kTurnName, turn, condition).status());
}

admin::Enforcement Service::Extend(admin::Enforcement enforcement) {
  enforcement.report = [this, of_nodes = std::move(enforcement.report)](const admin::Enforcement::Written& row,
                                                                        Duration timeout,
                                                                        std::function<void(v1::Propagation)> done) {
    const auto join = std::make_shared<PropagationJoin>(std::move(done));
    revocations_.Await(row, [join](const std::string& problem) {
      v1::Propagation half;
      if (!problem.empty()) {
        half.set_not_in_bucket(problem);
      }
      join->Add(half);
    });
    of_nodes(row, timeout, [join](const v1::Propagation& half) { join->Add(half); });
  };
  return enforcement;
}

void Service::CollectInto(metrics::Families& families) const {
  std::unique_lock lock(mutex_);
  const bool writes = report_.writes;
  lock.unlock();
  AddMetrics(!Warning().empty(), writes, traffic_, families);
}

}  // namespace aurora::bucket
