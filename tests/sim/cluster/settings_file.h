// SettingsFile: the model of the policy in a node's settings file, which is a few fields with texts.
// FileService: runs the real Rollout for it on a fiber, as controlplane/startup_policy/keeper.cc does on a thread. Each
// field is a row of the real store, and so is the agreed version.
// Thread: one. Requires: the control plane's process is the running one, also during destruction.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "controlplane/startup_policy/rollout.h"
#include "tests/sim/cluster/bucket_service.h"

namespace aurora::clustersim {

// It is empty if the node has no file.
using SettingsFile = std::map<std::string, std::string>;

// The provider rejects this value of the field "credential", and accepts all others.
inline constexpr const char* kMistyped = "mistyped";

// Returns the fields that are in effect on a node.
SettingsFile StoredFields(const config::Config& config);
// A write without a value deletes the field.
store::WriteRequest WriteOfField(const std::string& field, const std::optional<std::string>& value);

class FileService final : startup_policy::Rollout::Node {
 public:
  struct Deps {
    const config::Config& config;
    cluster::Cluster& cluster;
    store::Store& store;
    const BucketService& bucket;
    SettingsFile file;
  };

  explicit FileService(Deps deps);

  bool MayServe() const { return may_serve_; }
  const startup_policy::Rollout& rollout() const { return rollout_; }

 private:
  std::string node_id() const override { return deps_.config.cluster.node_id; }
  bool IsLeaf() const override { return deps_.cluster.IsLeaf(); }
  peers::Responses AskForFileVersions() override;
  bool Sleep(Duration time) override { return fiber_.Pause(time); }
  void Warn(const std::string& text) override;
  absl::StatusOr<std::string> AgreedVersion() override;
  absl::Status ApplyAgreed() override;
  absl::StatusOr<std::string> FindRejectedCredential() override;

  void Run();
  bool HasCaughtUp();
  absl::Status Write(const std::string& field, const std::optional<std::string>& value);

  const Deps deps_;
  bool may_serve_ = false;
  startup_policy::Rollout rollout_;
  Fiber fiber_;  // It is the last member, because its body uses the others until it is destroyed.
};

}  // namespace aurora::clustersim
