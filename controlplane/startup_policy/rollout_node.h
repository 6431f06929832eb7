// RolloutNode: the Rollout::Node of a real control plane. Thread: the keeper's; the calls block.
// Errors: those of Applier.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "controlplane/startup_policy/applier.h"
#include "controlplane/startup_policy/rollout.h"
#include "shared/log/log.h"

namespace aurora::startup_policy {

class RolloutNode final : public Rollout::Node {
 public:
  RolloutNode(NodeCalls& node, Applier& applier) : node_(node), applier_(applier) {}

  // The file may be edited afterwards, but only a start or a reload gives the node another version.
  void SetFile(Declared file) { file_ = std::move(file); }

  std::string node_id() const override { return node_.node_id(); }
  bool IsLeaf() const override { return node_.IsLeaf(); }
  peers::Responses AskForFileVersions() override { return node_.AskForFileVersions(); }
  bool Sleep(Duration time) override { return node_.Sleep(std::chrono::microseconds(time.micros())); }
  void Warn(const std::string& text) override {
    log::Warn(text);
    node_.store().AppendEvent("warning", "settings_policy_not_applied", text);
  }

  absl::StatusOr<std::string> AgreedVersion() override { return applier_.AgreedVersion(); }
  absl::Status ApplyAgreed() override { return applier_.ApplyAgreed(file_); }
  absl::StatusOr<std::string> FindRejectedCredential() override { return applier_.FindRejectedCredential(file_); }

 private:
  NodeCalls& node_;
  Applier& applier_;
  Declared file_;
};

}  // namespace aurora::startup_policy
