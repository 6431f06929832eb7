// Writer: the work of the hub that holds the claim. It renews the claim, sends the node's changes, repairs lost parts
// and deletes unused ones. Source: docs/internals/bucket.md#writing. Thread: the keeper's; the calls block.
// Errors: Aborted if the head has changed; otherwise those of Vault. A source that fails delays only its own series.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "controlplane/bucket/archive/series.h"

namespace aurora::bucket {

using Loaders = std::array<Loader, kSeriesKinds.size()>;  // by SeriesKind

// Lists the hubs, and updates what a new node needs to join them.
void DescribeCluster(const View& view, Node& node, v1::BucketHead& head);

// Ends the time in which a new cluster yields, once that is over or the cluster has had a write through the API.
void ReviewNewCluster(Node& node, v1::BucketHead& head);

class Writer {
 public:
  struct Deps {
    Vault& vault;
    Node& node;
    const Sources& sources;
    Loaders& loaders;
    StoredHead& stored;  // It has this node's claim.
  };

  explicit Writer(const Deps& deps);

  // Does a bounded amount of work. `is_restoring`: the node is still loading the policy and the spending.
  absl::Status Step(const View& view, bool is_restoring);

  bool IsBusy() const;
  // Returns why the policy or the spending of this node cannot be read or merged.
  absl::Status source_error() const { return errors_[0].ok() ? errors_[1] : errors_[0]; }
  const absl::Status& history_error() const { return errors_[2]; }

 private:
  absl::Status Advance(SeriesKind kind, bool is_renewal_due);
  bool IsCommitDue(const View& view, bool is_restoring) const;
  absl::Status Commit(const View& view, bool is_restoring);
  absl::Status Sweep();
  void Repair(SeriesKind kind, const std::string& cause);

  const Deps deps_;
  std::vector<Uploader> uploaders_;  // by SeriesKind
  std::array<absl::Status, kSeriesKinds.size()> errors_;
  std::array<Instant, kSeriesKinds.size()> retry_at_ = {};
  std::array<bool, kSeriesKinds.size()> is_rewritten_ = {};
  Instant last_commit_;
  Instant last_renewal_;  // the last commit for which the spending and the history were read too
  Instant next_sweep_;
  std::set<std::string> unused_;  // The last sweep has found these objects in no head.
};

}  // namespace aurora::bucket
