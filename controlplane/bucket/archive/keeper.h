// Keeper: a node's part in its cluster's bucket. An empty node loads it, and restores the cluster if no hub is left. A
// hub watches the claim, and writes while it holds it. Source: docs/internals/bucket.md.
// Thread: one of its own, because the calls block. All else comes in through Vault, Node and Source, so the cluster's
// simulator runs it unchanged. Errors: they end up in the report, and the work is repeated.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "controlplane/bucket/archive/claim.h"
#include "controlplane/bucket/archive/silence.h"
#include "controlplane/bucket/archive/writer.h"

namespace aurora::bucket {

class Keeper {
 public:
  struct Settings {
    std::string node_uid;
    std::string awaited_cluster;  // The bucket has named it to this node while that was empty; "" for other nodes.
    bool is_empty = false;        // The node has not loaded the bucket yet, and must not serve.
    bool is_witness = false;
    bool is_exclusive = false;  // The failover mode is active_passive.
    std::string confirmation;   // storage.bucket_restore
    std::string label = {};
    std::function<absl::Status()> may_create_head = [] { return absl::OkStatus(); };
  };

  struct Report {
    std::string awaits;     // why the node must not serve yet, or ""
    bool is_stuck = false;  // That reason may need an operator.
    std::string problem;    // why the bucket has not worked for a while, or ""
    bool writes = false;    // This hub holds the claim, and the bucket can restore the cluster.
    bool operator==(const Report&) const = default;
  };

  Keeper(Settings settings, Vault& vault, Node& node, Sources sources);

  // Does a bounded amount of work, and returns the time after which to call it again.
  Duration Step();
  // Adds this hub's latest revocations and blocks to the head, whichever hub holds the claim. Returns the position of
  // the node's feed up to which the bucket has them.
  absl::StatusOr<uint64_t> StoreRevocations();
  // Adds all that the bucket may lack, and releases the claim. Call nothing else afterwards.
  absl::Status Finish();

  const Report& report() const { return report_; }

 private:
  // How an empty node has got its cluster.
  enum class Arrival : uint8_t { kJoined, kCreated, kRestored };

  // A node that waits for its bucket reports this reason while nothing is wrong.
  static constexpr const char* kLoading = "this node is loading the policy and the spending";
  static constexpr Duration kUsualStart = Duration::Seconds(3);

  static absl::Status WriterIsUnreachable(const v1::BucketHub& hub);

  absl::Status TryStep();
  void NoteDelivered();
  bool IsHeadDue() const;
  void OnHead(StoredHead stored);
  // Returns an error while the bucket has no head that this node can work with.
  absl::Status CheckHead() const;
  absl::Status Yield();
  void ReviewPresence(const absl::Status& step);

  // keeper_start.cc. These return why the empty node must wait.
  absl::Status AwaitBucket();
  absl::Status CheckForGap();
  absl::Status Load(SeriesKind kind);
  absl::Status AwaitMembership();
  bool MayRestore() const;
  absl::Status WhyNotJoined() const;

  absl::Status Follow();
  absl::Status TakeClaim();
  absl::Status Write();
  bool HasAllOfRestore() const;
  void NoteOutcome(const absl::Status& status, Instant began);

  const std::string& cluster_id() const;
  bool IsLive(const std::string& node_uid) const;
  bool IsSettledLeaf() const { return view_.is_leaf && view_.has_hub && !is_empty_; }
  bool WasLastClaimedHere(const v1::BucketClaim& claim) const;  // keeper_finish.cc
  bool MayWrite() const;
  ClaimWatch::Holder Holder() const;

  const Settings settings_;
  Vault& vault_;
  Node& node_;
  const Sources sources_;
  Loaders loaders_;
  Report report_;

  View view_;
  std::optional<StoredHead> stored_;
  Instant read_at_;
  bool must_read_ = true;
  bool is_rolled_back_ = false;  // The head that was read last is older than an earlier one.
  std::string displaced_;        // The head that was read last is that of this new cluster, and counts as lost.
  ClaimWatch claim_;
  Instant holder_seen_at_;        // when this node first read that the present holder has the claim
  std::optional<Writer> writer_;  // It exists while this hub holds the claim.
  Instant abstains_until_;
  Presence presence_{settings_.node_uid, vault_, node_};

  // Of a leaf: the policy that its hubs have had ample time to store, and what will be so at `next_delivered_at_`.
  v1::BucketCoverage delivered_;
  v1::BucketCoverage next_delivered_;
  Instant next_delivered_at_;

  const Instant started_;
  bool is_empty_;
  bool accepts_incomplete_ = false;
  bool has_checked_parts_ = false;
  Arrival arrival_ = Arrival::kJoined;
  bool has_continued_ = false;
  bool ends_without_hub_ = false;
  bool is_busy_ = false;
  uint64_t stored_revocations_ = 0;
  Instant failing_since_ = Instant::Never();
  Instant source_failing_since_ = Instant::Never();
};

}  // namespace aurora::bucket
