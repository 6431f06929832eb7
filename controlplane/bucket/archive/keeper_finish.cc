// Keeper, a node that stops: it adds what only it may know to the bucket.
#include <algorithm>
#include <array>
#include <utility>

#include "controlplane/bucket/archive/keeper.h"
#include "controlplane/bucket/archive/records.h"
#include "shared/base/status.h"

namespace aurora::bucket {
namespace {

absl::StatusOr<v1::BucketRecords> ReadAllAfter(Source& source, const v1::BucketCoverage& known) {
  source.Seek(known);
  v1::BucketRecords records;
  for (std::optional<v1::BucketCoverage> end; !end.has_value();) {
    AURORA_ASSIGN_OR_RETURN(end, source.Read(records));
  }
  return records;
}

void UnlistHub(const std::string& node_uid, v1::BucketHead& head) {
  auto& hubs = *head.mutable_hubs();
  const auto is_it = [&node_uid](const v1::BucketHub& hub) { return hub.node_uid() == node_uid; };
  hubs.erase(std::remove_if(hubs.begin(), hubs.end(), is_it), hubs.end());
}

}  // namespace

absl::Status Keeper::Finish() {
  AURORA_ASSIGN_OR_RETURN(view_, node_.Look());

  // A leaf that has a hub has just handed everything over, and one that has never served has nothing.
  // But the control plane of a hub may respond although its data plane has not taken the leaf's spending.
  if (view_.is_leaf && !ends_without_hub_) {
    ends_without_hub_ = std::ranges::any_of(sources_, &Source::HasUnconfirmed) || !view_.has_hub || !node_.ReachesHub();
  }
  const bool has_nothing_of_its_own = view_.is_leaf && (!ends_without_hub_ || is_empty_);
  if (view_.cluster_id.empty() || has_nothing_of_its_own || settings_.is_witness) {
    return absl::OkStatus();
  }

  // Each node adds its own, because the others may stop before they have received it.
  AURORA_ASSIGN_OR_RETURN(const StoredHead known, ReadHead(vault_));
  std::array<v1::BucketRecords, kSeriesKinds.size()> last_records;
  absl::Status unread;
  // The hub that was still filling a new head completes it with these records.
  bool completes_head = writer_.has_value() && !is_empty_ && known.head.incomplete();
  for (const SeriesKind kind : kSeriesKinds) {
    const auto i = static_cast<size_t>(kind);
    const bool is_policy_of_leaf = view_.is_leaf && kind == SeriesKind::kPolicy;  // The head covers only hubs.
    const v1::BucketCoverage& covered = is_policy_of_leaf ? delivered_ : SeriesOf(known.head, kind).coverage();
    absl::StatusOr<v1::BucketRecords> records = ReadAllAfter(*sources_[i], covered);
    unread.Update(records.status());
    completes_head = completes_head && (records.ok() || kind == SeriesKind::kHistory);
    last_records[i] = std::move(records).value_or(v1::BucketRecords());
  }

  const auto add_and_release = [&](v1::BucketHead& head) {
    for (const SeriesKind kind : kSeriesKinds) {
      Absorb(last_records[static_cast<size_t>(kind)], *SeriesOf(head, kind).mutable_tail());
    }
    if (completes_head && WasLastClaimedHere(head.claim())) {
      head.set_incomplete(false);
    }
    ReviewNewCluster(node_, head);
    ReleaseClaim(settings_.node_uid, head);
    UnlistHub(settings_.node_uid, head);
    return absl::OkStatus();
  };
  AURORA_RETURN_IF_ERROR(AmendHead(vault_, cluster_id(), add_and_release).status());
  return unread;
}

// An earlier attempt to finish may have released the claim. A hub that has taken it since then has raised its term.
bool Keeper::WasLastClaimedHere(const v1::BucketClaim& claim) const {
  return claim.node_uid() == settings_.node_uid ||
         (claim.node_uid().empty() && claim.term() == stored_->head.claim().term());
}

}  // namespace aurora::bucket
