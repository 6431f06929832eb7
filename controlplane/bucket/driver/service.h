// Service: runs the Keeper of a control plane on a thread of its own, and connects it to the admin API, the status and
// the metrics. Source: docs/internals/bucket.md. Thread: Start, Tick and Stop on the control loop; the others on any.
// Errors: they become a warning, an event and a metric. Always: no request and no write fails because of the bucket.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "controlplane/bucket/driver/backups.h"
#include "controlplane/bucket/driver/log_queries.h"
#include "controlplane/bucket/driver/loop_waiter.h"
#include "controlplane/bucket/driver/revocation_waits.h"
#include "controlplane/bucket/sources/cluster_node.h"
#include "controlplane/peers/dispatcher.h"
#include "shared/metrics/metrics.h"

namespace aurora::bucket {

class Service final : public metrics::Source {
 public:
  struct Deps {
    const config::Config& config;
    uv::Loop& loop;
    uv::Mailbox& mailbox;
    cluster::Cluster& cluster;
    store::Store& store;
    const rolepage::ControlPage& page;
    std::string node_uid;
  };

  explicit Service(Deps deps);
  ~Service() override { Stop(); }

  void Start(const peers::Dispatcher& calls);
  void Tick();
  // Sends all that the bucket lacks, and calls `done` on the control loop within a few seconds.
  void Finish(const std::function<void()>& done);
  // Call it before the cluster, the store and the handlers end.
  void Stop();

  // Returns false while an empty node has not loaded the bucket.
  bool IsLoaded() const { return is_loaded_; }
  // Returns true while this hub writes to the bucket.
  bool HoldsClaim() const;
  // Returns a sentence for the status, or "".
  std::string Warning() const;
  // Returns true for the first of the empty nodes that start a task of this name, and if the bucket fails. It blocks.
  bool TakeTurn(const std::string& task);
  // Makes the responses to revocations and blocks wait for the bucket too.
  admin::Enforcement Extend(admin::Enforcement enforcement);

  RevocationWaits& revocations() { return revocations_; }
  admin::BucketBackups& backups() { return backups_; }
  traffic::FormerLogs& former_logs() { return log_queries_; }

 private:
  void CollectInto(metrics::Families& families) const override;
  void Run(const peers::Dispatcher& calls);
  void Publish(const Keeper::Report& report, Node& node);
  // Returns false after Stop.
  bool Pause(Duration time);
  void Wake();
  void OnFinished();

  const Deps deps_;
  std::atomic<bool> is_stopped_ = false;
  std::atomic<bool> is_finishing_ = false;
  const bool began_empty_;
  std::atomic<bool> is_loaded_;
  s3::Traffic traffic_;
  LoopWaiter waiter_;
  RevocationWaits revocations_;
  Backups backups_;
  LogWriter log_writer_;
  LogQueries log_queries_;

  // Only the control loop uses these two.
  std::function<void()> on_finished_;
  uv::Timer finish_limit_;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool is_woken_ = false;  // guarded by mutex_
  Keeper::Report report_;  // guarded by mutex_
  std::thread thread_;
};

}  // namespace aurora::bucket
