// Keeper: applies the policy of the settings file and creates the key `first` before the node serves. Afterwards it
// reports how the file differs from the stored policy.
// Source: docs/one-file.md. Thread: any; it works on a thread of its own, if it has anything to do.
// Errors: a warning in the status, the log and the events; see also failure(). A failed write is retried.
// Always: the policy is written at most once for each start.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "controlplane/startup_policy/declared.h"
#include "controlplane/startup_policy/node_calls.h"
#include "controlplane/startup_policy/state_files.h"
#include "shared/uv/loop.h"

namespace aurora::startup_policy {

class Keeper {
 public:
  explicit Keeper(const config::Config& config) : config_(config) {}

  // Call it before `loop` runs and the admin API opens. Without a cluster it runs the loop until the policy is stored,
  // so that whoever waits for the admin API finds it. It then returns failure().
  absl::Status Start(uv::Loop& loop, admin::Handlers& handlers, const identity::OpenedIdentity& identity);
  // Call it before the handlers stop.
  void Stop();

  bool MayServe() const { return may_serve_; }
  // If this is an error, the process must end with it.
  absl::Status failure() const;
  void AddWarning(std::vector<std::string>& warnings) const;

 private:
  void Run();
  bool AwaitCatchUp();
  bool Retry(absl::Status (Keeper::*step)());
  absl::Status SettlePolicy();
  absl::Status SaveRecord();
  absl::Status SettleFirstKey();
  absl::StatusOr<Situation> Observe();
  absl::StatusOr<v1::ApplyResponse> DryRun();
  absl::Status ApplyAll();
  absl::Status RenewSecrets(const Situation& situation);
  void Watch();
  absl::Status Reread();
  std::string Compare(const absl::StatusOr<v1::ApplyResponse>& plan);
  void Warn(const std::string& text);

  const config::Config& config_;
  const config::Environment environment_ = config::ProcessEnvironment();
  std::unique_ptr<NodeCalls> node_;
  std::atomic<bool> may_serve_ = false;
  mutable std::mutex mutex_;
  absl::Status failure_;  // guarded by mutex_
  std::string warning_;   // guarded by mutex_

  // After Start, only the thread uses these.
  Declared declared_;
  Record record_;
  std::string first_key_;  // the secret, until it is on disk
  std::thread thread_;
};

}  // namespace aurora::startup_policy
