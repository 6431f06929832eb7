// Keeper, an empty node: it loads the bucket, and joins its cluster or restores it.
#include <set>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controlplane/bucket/archive/keeper.h"
#include "shared/base/status.h"

namespace aurora::bucket {
namespace {

constexpr const char* kGapAdvice =
    ", so revoked keys could return. A running hub repairs that; otherwise restore the object. To serve with what is "
    "left";

}  // namespace

absl::Status Keeper::AwaitBucket() {
  AURORA_RETURN_IF_ERROR(CheckForGap());
  if (!settings_.is_witness) {
    AURORA_RETURN_IF_ERROR(Load(SeriesKind::kPolicy));
  }
  AURORA_RETURN_IF_ERROR(AwaitMembership());
  if (settings_.is_witness) {
    return absl::OkStatus();
  }

  // The totals of a leaf are those of its hubs.
  if (!view_.is_leaf) {
    AURORA_RETURN_IF_ERROR(Load(SeriesKind::kSpending));
  } else if (stored_->head.claim().restoring()) {
    return Unavailable("a hub is restoring the spending");
  }

  AURORA_ASSIGN_OR_RETURN(const bool is_enforced, node_.EnforcesLoadedPolicy());
  if (!is_enforced) {
    return Unavailable(kLoading);
  }
  if (arrival_ == Arrival::kRestored) {
    node_.Event("warning", "bucket_restored", "no hub was left, so this node has restored the cluster from its bucket");
  } else if (arrival_ == Arrival::kCreated) {
    node_.Event("warning", "bucket_cluster_created",
                "the bucket had no cluster under this prefix, so this node has created an empty one; if you meant to "
                "restore a cluster, stop the new nodes, correct AURORA_STORAGE_BUCKET_URL, and start them with empty "
                "state directories");
  }
  return absl::OkStatus();
}

absl::Status Keeper::CheckForGap() {
  // A hub may rebuild the head at any time while this node loads.
  const v1::BucketHead& head = stored_->head;
  if (head.incomplete() && !accepts_incomplete_) {
    AURORA_RETURN_IF_ERROR(RequireConfirmation(
        settings_.confirmation, absl::StrCat(cluster_id(), head.claim().term(), " is incomplete"),
        "a hub has begun to write its policy and spending, and has not finished. To serve with what there is"));
    accepts_incomplete_ = true;
  }
  if (has_checked_parts_) {
    return absl::OkStatus();
  }

  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed, vault_.store().List(PartsFolder(cluster_id())));
  std::set<std::string_view> present;
  for (const s3::Listed& object : listed) {
    present.insert(object.name);
  }

  // A faithful copy of the bucket may have other ETags. A part that was changed does not decrypt when it is loaded.
  for (const SeriesKind kind : kSeriesKinds) {
    for (const v1::BucketPart& part : SeriesOf(head, kind).parts()) {
      if (!present.contains(part.name())) {
        AURORA_RETURN_IF_ERROR(RequireConfirmation(
            settings_.confirmation, part.name(), absl::StrCat("the object ", part.name(), " is missing", kGapAdvice)));
      }
    }
  }
  has_checked_parts_ = true;
  return absl::OkStatus();
}

absl::Status Keeper::Load(SeriesKind kind) {
  Loader& loader = loaders_[static_cast<size_t>(kind)];
  const absl::Status status = loader.Step();
  if (absl::IsDataLoss(status)) {
    AURORA_RETURN_IF_ERROR(
        RequireConfirmation(settings_.confirmation, loader.next_part(), absl::StrCat(status.message(), kGapAdvice)));
    loader.Skip();
  } else {
    AURORA_RETURN_IF_ERROR(WithContext(kLoading, status));
  }

  is_busy_ = !loader.IsComplete();
  return is_busy_ ? Unavailable(kLoading) : absl::OkStatus();
}

absl::Status Keeper::AwaitMembership() {
  if (!view_.cluster_id.empty()) {
    return absl::OkStatus();
  }
  if (writer_.has_value()) {
    return Unavailable(kLoading);
  }

  if (!MayRestore()) {
    return WhyNotJoined();
  }

  const v1::BucketClaim claim = stored_->head.claim();
  const bool is_restore = claim.term() > 0;
  if (is_restore && settings_.is_exclusive && claim.node_uid() != settings_.node_uid) {
    AURORA_RETURN_IF_ERROR(RequireConfirmation(
        settings_.confirmation, absl::StrCat(cluster_id(), claim.term(), " ", claim.renewals()),
        "no hub responds or writes. In active_passive, a restore beside a hub that is only cut off would make two "
        "nodes active. Once all former nodes are stopped"));
  }

  const absl::Status taken = TakeClaim();
  if (absl::IsUnavailable(taken)) {
    claim_.NoteUnwritable();
  }
  AURORA_RETURN_IF_ERROR(taken);
  arrival_ = is_restore ? Arrival::kRestored : Arrival::kCreated;
  node_.ContinueCluster();
  return Unavailable(kLoading);
}

bool Keeper::MayRestore() const {
  // A hub that responds is joined, whether or not it writes.
  if (!view_.live_hubs.empty() || !MayWrite() || !claim_.MayTake(Holder())) {
    return false;
  }

  // When a writer stops, the hubs that it leaves behind get the time to respond or to take the claim.
  const v1::BucketHead& head = stored_->head;
  const bool has_successors = head.claim().node_uid().empty() && !head.hubs().empty();
  return !has_successors || claim_.UnchangedFor() >= kFailedClaimLasts;
}

absl::Status Keeper::WhyNotJoined() const {
  if (!view_.live_hubs.empty()) {
    const v1::BucketHub& hub = view_.live_hubs.front();
    return Unavailable(absl::StrCat(
        "the hub ", hub.node_id(), " responds to gossip, but has not accepted this node at ", hub.sync_addr(),
        ": if this lasts, open that TCP port between the nodes, or see `aurora-ctl status`"));
  }

  if (const v1::BucketHub* holder = ListedHolder(stored_->head); holder != nullptr && claim_.IsRenewed()) {
    const bool has_had_time = node_.Now() - holder_seen_at_ >= kUsualStart;
    return has_had_time ? WriterIsUnreachable(*holder) : Unavailable(kLoading);
  }
  return Unavailable(MayWrite() ? "no hub has responded; this node restores the cluster once the writes have stopped"
                                : "no hub has responded, and only a node that can be a hub restores the cluster");
}

}  // namespace aurora::bucket
