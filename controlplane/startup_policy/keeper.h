// Keeper: applies the policy of the settings file and creates the key `first` before the node serves. Afterwards it
// reports how the file differs from the stored policy, and carries out `aurora reload`.
// Source: docs/reference/one-file.md. Thread: any; it works on a thread of its own, once it has anything to do.
// Errors: a warning in the status, the log and the events; see also failure(). A failed write of the start is retried.
// Always: the policy is written at most once for each start, each reload and each agreement of a cluster with a bucket.
#pragma once

#include <atomic>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <tuple>
#include <vector>

#include "controlplane/startup_policy/applier.h"
#include "controlplane/startup_policy/declared.h"
#include "controlplane/startup_policy/node_calls.h"
#include "controlplane/startup_policy/reload_queue.h"
#include "controlplane/startup_policy/rollout_node.h"
#include "controlplane/startup_policy/settings_source.h"
#include "shared/uv/loop.h"

namespace aurora::startup_policy {

class Keeper {
 public:
  Keeper(const config::Config& config, SettingsSource& source) : config_(config), source_(source) {}

  // Call it before `loop` runs and the admin API opens. Without a cluster it runs the loop until the policy is stored,
  // so that whoever waits for the admin API finds it. It then returns failure().
  absl::Status Start(uv::Loop& loop, admin::Handlers& handlers, const identity::OpenedIdentity& identity,
                     std::optional<Bucket> bucket);
  // Call it on the loop once a second. It has the file compared with the stored policy if either has changed.
  void Tick();
  // Call it on the loop, before the handlers stop.
  void Stop();
  // Call it on the loop. The reply comes on any thread, or never if the node stops first.
  void RequestReload(Reload reload);

  bool MayServe() const { return may_serve_; }
  // If this is an error, the process must end with it.
  absl::Status failure() const;
  void AddToStatus(admin::NodeFacts& facts) const;
  // Responds to another node. Call it after Start.
  absl::StatusOr<v1::FileVersion> FileVersion() const;

 private:
  void Run();
  void TellRollout(bool has_file);
  bool AwaitCatchUp();
  bool Retry(absl::Status (Keeper::*step)());
  void RejectReloads(const std::string& reason);
  absl::Status AwaitTurn(const std::string& task, const std::function<absl::StatusOr<bool>()>& is_needed);
  absl::Status SettlePolicy();
  absl::Status SaveRecord() { return applier_->SaveRecord(); }
  absl::Status SettleFirstKey();
  absl::Status WithAllErrors(const absl::Status& rejection, const Declared& file) const;

  absl::StatusOr<std::string> ReloadFile(const std::string& expected_path);
  absl::StatusOr<std::vector<std::string>> ReloadPolicy(const Declared& file);

  void Watch();
  void LookAtFile();
  void Compare();
  std::string DescribeDifferences(const absl::StatusOr<v1::ApplyResponse>& plan) const;
  void Warn(const std::string& text);
  void AddWarning(std::vector<std::string>& warnings) const;

  const config::Config& config_;
  const config::Environment environment_ = config::ProcessEnvironment();
  std::unique_ptr<NodeCalls> node_;  // null on a witness, and before Start
  std::optional<Bucket> bucket_;
  // These two exist with a bucket, except on a witness.
  std::unique_ptr<RolloutNode> rollout_node_;
  std::unique_ptr<Rollout> rollout_;
  bool stopped_ = false;
  std::pair<std::filesystem::file_time_type, schema::Position> ticked_;  // the file and the store at the last tick
  std::atomic<bool> has_changed_ = true;                                 // since the thread has last read the file
  ReloadQueue reloads_;
  std::atomic<bool> may_serve_ = false;
  mutable std::mutex mutex_;
  absl::Status failure_;  // guarded by mutex_
  std::string warning_;   // guarded by mutex_

  // After Start, only the thread uses these.
  SettingsSource& source_;
  std::unique_ptr<Applier> applier_;
  Declared declared_;                                                 // the file as it was last read
  std::tuple<Fingerprint, absl::Status, schema::Position> compared_;  // what the warning is about
  std::string first_key_;                                             // the secret, until it is on disk
  std::thread thread_;
};

}  // namespace aurora::startup_policy
