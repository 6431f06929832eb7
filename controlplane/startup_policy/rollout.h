// Rollout: asks the nodes of a cluster with a bucket for the versions of their settings files, and does what Agreement
// decides. Source: docs/reference/one-file.md#with-a-bucket.
// Thread: the keeper's, and the calls block; Respond and status on any. Errors: they end up in the status.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "aurora/v1/bucket.pb.h"
#include "controlplane/peers/peers.h"
#include "controlplane/startup_policy/agreement.h"

namespace aurora::startup_policy {

// What this module needs of the node's bucket.
struct Bucket {
  // Returns true for only one of the nodes that call it with the same task.
  std::function<bool(const std::string& task)> take_turn;
  std::function<bool()> holds_claim;
  // Sets the reason that /readyz gives while the node does not serve yet. "" removes it.
  std::function<absl::Status(const std::string& reason)> explain_wait;
};

class Rollout {
 public:
  // The node with its settings file. rollout_node.h has the real one, and the cluster's simulator a model.
  class Node {
   public:
    virtual ~Node() = default;

    virtual std::string node_id() const = 0;
    virtual bool IsLeaf() const = 0;
    virtual peers::Responses AskForFileVersions() = 0;
    // Returns false as soon as the node stops.
    virtual bool Sleep(Duration time) = 0;
    virtual void Warn(const std::string& text) = 0;

    // These three are described in applier.h. The last two require a file.
    virtual absl::StatusOr<std::string> AgreedVersion() = 0;
    virtual absl::Status ApplyAgreed() = 0;
    virtual absl::StatusOr<std::string> FindRejectedCredential() = 0;
  };

  struct Status {
    std::string text;  // It is empty if all nodes have the version that is in effect.
    bool degrades = false;
  };

  // `has_file`: other nodes get no response until SetVersion is called.
  Rollout(Bucket bucket, Node& node, bool has_file);

  // Call it with the version of the file at the start, and after each reload. It is empty if the node has no file.
  void SetVersion(std::string version);
  // Call it before the node serves. It waits briefly for a version that is about to be applied, and for as long as the
  // node's version is withheld while other nodes serve. Returns false if the node stops meanwhile.
  bool AwaitStart(const std::function<void(const std::string& reason)>& while_withheld);
  // Asks the other nodes and acts on their responses, if that is due. Returns the time until the next call.
  Duration Step();

  absl::StatusOr<v1::FileVersion> Respond() const;
  Status status() const;

 private:
  Agreement::Verdict Review();
  void CheckCredentials();
  absl::Status Apply();
  void Publish(const Agreement::Verdict& verdict);

  const Bucket bucket_;
  Node& node_;
  Agreement agreement_;
  std::string version_;
  std::string rejected_credential_;  // why the file is withheld, or ""
  absl::Status rejection_;           // why the last attempt to apply the file has failed
  Instant next_review_;
  Instant next_probe_;
  Instant next_attempt_;

  mutable std::mutex mutex_;
  std::optional<v1::FileVersion> own_;  // guarded by mutex_
  Status status_;                       // guarded by mutex_
};

}  // namespace aurora::startup_policy
