// Applier: stores what has changed in the policy of the settings file, compares the file with the stored policy, and
// keeps the record of what was applied. Source: docs/reference/one-file.md#when-a-node-applies-it. Thread: the
// keeper's; it blocks. Errors: InvalidArgument with the line if the policy is rejected; otherwise those of NodeCalls
// and of the state files. Always: the edits are written in one transaction, and a rejected policy is not recorded.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/startup_policy/declared.h"
#include "controlplane/startup_policy/edits.h"
#include "controlplane/startup_policy/node_calls.h"
#include "controlplane/startup_policy/state_files.h"

namespace aurora::startup_policy {

class Applier {
 public:
  Applier(const config::Config& config, NodeCalls& node)
      : config_(config), node_(node), record_(ReadRecord(config.storage.state_dir)) {}

  enum class Occasion : uint8_t { kStart, kReload };

  absl::StatusOr<Situation> Observe(const Declared& file, Occasion occasion);
  // Returns true if Settle would write to the store after this result of Observe.
  bool MustWrite(const Situation& situation) const;
  // Does what Decide says. Returns a line for each entity that was written, and for each warning about it.
  absl::StatusOr<std::vector<std::string>> Settle(const Declared& file, const Situation& situation);

  // These three serve a cluster with a bucket. The version is "" if the cluster has never applied a file.
  absl::StatusOr<std::string> AgreedVersion();
  // Applies what differs from the agreed version, and makes this file the agreed one.
  absl::Status ApplyAgreed(const Declared& file);
  // Returns a sentence if ApplyAgreed would replace a credential that works by one that its provider rejects, or "".
  absl::StatusOr<std::string> FindRejectedCredential(const Declared& file);

  // The response begins with one row for each document.
  absl::StatusOr<v1::ApplyResponse> DryRun(const Declared& file);
  // Records the parts of the file that the dry run finds stored already.
  void NoteStored(const Declared& file, const v1::ApplyResponse& plan);
  // Returns true if the file has changes that this node has not applied.
  bool IsEdited(const Declared& file, const absl::StatusOr<v1::ApplyResponse>& plan) const;

  void MarkNewInCluster() { record_.is_new_in_cluster = true; }
  absl::Status SaveRecord() const;

 private:
  bool has_bucket() const { return !config_.storage.bucket_url.empty(); }
  absl::Status ReadShared();
  absl::Status ShareRecord(const Declared& file, Action action);
  Baseline LastApplied(const Record& record, const Declared& file, const v1::ApplyResponse& plan) const;
  // Returns the documents that store what has changed in the file since `applied`.
  absl::StatusOr<Edits> PrepareEdits(const Baseline& applied, const Declared& file, const v1::ApplyResponse& plan);
  // `since`: the record of the file whose fields count as applied.
  absl::StatusOr<std::vector<std::string>> ApplyEdits(const Record& since, const Declared& file, Action action);
  absl::Status GenerateSecrets(const v1::ApplyResponse& plan, Edits& edits, std::vector<std::string>& lines) const;
  absl::StatusOr<v1::ApplyResponse> Send(const Declared& file, const Edits& edits, bool dry_run);

  const config::Config& config_;
  NodeCalls& node_;
  Record record_;
  std::optional<SharedRecord> shared_;  // as ReadShared has read it
  std::optional<schema::Position> shared_read_at_;
};

}  // namespace aurora::startup_policy
