#include "controlplane/bucket/archive/keeper.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/bucket/archive/records.h"
#include "shared/base/status.h"

namespace aurora::bucket {
namespace {

constexpr Duration kStepEvery = Duration::Millis(200);
constexpr Duration kStepAfterError = Duration::Seconds(1);
// A node reads the head this often while it waits for a hub. Otherwise a hub does so once for each renewal.
constexpr Duration kSearchEvery = Duration::Seconds(1);
// A shorter failure loses no more than the bucket is allowed to lag.
constexpr Duration kProblemAfter = Duration::Seconds(10);
constexpr Duration kUsualStart = Duration::Seconds(3);
constexpr Duration kAbstainFor = Duration::Seconds(30);

constexpr const char* kLoading = "this node is loading the policy and the spending";
constexpr const char* kGapAdvice =
    ", so revoked keys could return. A running hub repairs that; otherwise restore the object. To serve with what is "
    "left";

// Keeps the time at which a run of failures has begun, and returns true once it has lasted kProblemAfter.
bool KeepsFailing(const absl::Status& status, Instant now, Instant& since) {
  since = status.ok() ? Instant::Never() : std::min(since, now);
  return now >= since + kProblemAfter;
}

absl::StatusOr<v1::BucketRecords> ReadAllAfter(Source& source, const v1::BucketCoverage& known) {
  source.Seek(known);
  v1::BucketRecords records;
  for (std::optional<v1::BucketCoverage> end; !end.has_value();) {
    AURORA_ASSIGN_OR_RETURN(end, source.Read(records));
  }
  return records;
}

void ReleaseClaim(const std::string& node_uid, v1::BucketHead& head) {
  if (head.claim().node_uid() == node_uid) {
    head.mutable_claim()->clear_node_uid();
    head.mutable_claim()->set_renewals(head.claim().renewals() + 1);
  }
}

void UnlistHub(const std::string& node_uid, v1::BucketHead& head) {
  auto& hubs = *head.mutable_hubs();
  const auto is_it = [&node_uid](const v1::BucketHub& hub) { return hub.node_uid() == node_uid; };
  hubs.erase(std::remove_if(hubs.begin(), hubs.end(), is_it), hubs.end());
}

// Returns null if the head does not list the hub that holds its claim.
const v1::BucketHub* ListedHolder(const v1::BucketHead& head) {
  const auto holds_claim = [&head](const v1::BucketHub& hub) { return hub.node_uid() == head.claim().node_uid(); };
  const auto found = std::find_if(head.hubs().begin(), head.hubs().end(), holds_claim);
  return found == head.hubs().end() ? nullptr : &*found;
}

absl::Status WriterIsUnreachable(const v1::BucketHub& hub) {
  return Unavailable(absl::StrCat("the hub ", hub.node_id(), " still writes to the bucket, but does not respond at ",
                                  hub.gossip_addr(), ": open that port for TCP and UDP between the nodes"));
}

}  // namespace

Keeper::Keeper(Settings settings, Vault& vault, Node& node, Sources sources)
    : settings_(std::move(settings)),
      vault_(vault),
      node_(node),
      sources_(sources),
      loaders_{Loader(vault, *sources[0]), Loader(vault, *sources[1]), Loader(vault, *sources[2])},
      started_(node.Now()),
      is_empty_(settings_.is_empty) {
  report_.awaits = is_empty_ ? kLoading : "";
}

Duration Keeper::Step() {
  is_busy_ = false;
  const Instant began = node_.Now();
  const absl::Status status = TryStep();
  if (absl::IsAborted(status)) {
    must_read_ = true;
  }
  NoteOutcome(status, began);

  if (!status.ok()) {
    return absl::IsAborted(status) ? kStepEvery / 4 : kStepAfterError;
  }
  if (is_busy_) {
    return {};
  }
  const bool is_working = is_empty_ ? report_.awaits == kLoading : writer_.has_value();
  return is_working ? kStepEvery : kSearchEvery;
}

absl::Status Keeper::TryStep() {
  AURORA_ASSIGN_OR_RETURN(view_, node_.Look());
  if (cluster_id().empty()) {
    return absl::OkStatus();  // The node bootstraps with its seeds.
  }
  // Hundreds of leaves that read the head would cost more than all writes together.
  const bool is_settled_leaf = view_.is_leaf && view_.is_linked && !view_.live_hubs.empty() && !is_empty_;
  if (is_settled_leaf && !writer_.has_value()) {
    return absl::OkStatus();
  }

  if (IsHeadDue()) {
    must_read_ = true;
    absl::StatusOr<StoredHead> stored = ReadHead(vault_);
    if (!stored.ok()) {
      claim_.NoteUnreadable();
      return stored.status();
    }
    OnHead(*std::move(stored));
  }
  AURORA_RETURN_IF_ERROR(CheckHead());

  if (is_empty_) {
    const absl::Status awaited = AwaitBucket();
    is_empty_ = !awaited.ok();
    report_.awaits = absl::IsAborted(awaited) ? kLoading : std::string(awaited.message());
    must_read_ = must_read_ || absl::IsAborted(awaited);
  }
  return writer_.has_value() ? Write() : Follow();
}

bool Keeper::IsHeadDue() const {
  if (must_read_ || writer_.has_value()) {
    return must_read_;
  }
  const bool is_calm = !is_empty_ && Holder() == ClaimWatch::Holder::kLive;
  return node_.Now() - read_at_ >= (is_calm ? kRenewEvery : kSearchEvery);
}

void Keeper::OnHead(StoredHead stored) {
  const v1::BucketClaim before = stored_.has_value() ? stored_->head.claim() : v1::BucketClaim();
  stored_ = std::move(stored);
  read_at_ = node_.Now();
  must_read_ = false;
  if (!CheckHead().ok()) {
    writer_.reset();
    return;
  }

  const v1::BucketHead& head = stored_->head;
  is_rolled_back_ = !claim_.Observe(head.claim(), read_at_);
  if (is_rolled_back_) {
    stored_revocations_ = 0;
  }
  if (head.claim().node_uid() != before.node_uid()) {
    holder_seen_at_ = read_at_;
  }
  const bool has_lost_claim = head.claim().node_uid() != settings_.node_uid || head.claim().term() != before.term();
  if (is_rolled_back_ || has_lost_claim) {
    writer_.reset();
  }

  for (const SeriesKind kind : kSeriesKinds) {
    loaders_[static_cast<size_t>(kind)].Expect(SeriesOf(head, kind));
  }
  for (const v1::BucketHub& hub : head.hubs()) {
    if (hub.node_uid() != settings_.node_uid && !IsLive(hub.node_uid())) {
      node_.Meet(hub);
    }
  }
}

absl::Status Keeper::CheckHead() const {
  if (!stored_->is_lost) {
    return CheckSameCluster(stored_->head, cluster_id());
  }
  return is_empty_ ? Unavailable("the object `head` is missing or damaged; a running hub repairs that")
                   : absl::OkStatus();
}

// ---- An empty node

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

// ---- A member

absl::Status Keeper::Follow() {
  if (view_.cluster_id.empty() || settings_.is_witness || is_empty_) {
    return absl::OkStatus();
  }

  // An older head may name another hub, but its repair must not wait for that claim to lapse.
  if (const bool is_repair = is_rolled_back_; MayWrite() && (is_repair || claim_.MayTake(Holder()))) {
    AURORA_RETURN_IF_ERROR(TakeClaim());
    if (is_repair) {
      node_.Event("warning", "bucket_repaired",
                  "the object `head` was deleted, damaged or rolled back, so this hub writes its own records to the "
                  "bucket again");
    }
    is_busy_ = true;
    return absl::OkStatus();
  }

  if (Holder() != ClaimWatch::Holder::kFailed) {
    return absl::OkStatus();
  }

  // A node that is cut off from the writer, or was off for long, gets the revocations this way.
  if (Loader& policy = loaders_[static_cast<size_t>(SeriesKind::kPolicy)]; !policy.IsComplete()) {
    AURORA_RETURN_IF_ERROR(policy.Step());
    is_busy_ = !policy.IsComplete();
  }

  // This node's changes do not reach that writer. After a restore, nothing else shows that there are two sides.
  const v1::BucketHub* const holder = ListedHolder(stored_->head);
  return holder != nullptr && claim_.IsRenewed() && !is_busy_ ? WriterIsUnreachable(*holder) : absl::OkStatus();
}

absl::Status Keeper::TakeClaim() {
  v1::BucketHead next = stored_->head;
  if (stored_->is_lost) {
    AURORA_RETURN_IF_ERROR(settings_.may_create_head());
    AURORA_ASSIGN_OR_RETURN(next, RebuildHead(vault_, cluster_id()));
  }
  v1::BucketClaim& claim = *next.mutable_claim();
  claim.set_term(claim_.NextTerm());
  claim.set_renewals(0);
  claim.set_node_uid(settings_.node_uid);
  claim.set_restoring(is_empty_);
  DescribeCluster(view_, node_, next);

  StoredHead taken = *stored_;
  AURORA_RETURN_IF_ERROR(ReplaceHead(vault_, std::move(next), taken));
  OnHead(std::move(taken));
  writer_.emplace(Writer::Deps{vault_, node_, sources_, loaders_, *stored_});
  source_failing_since_ = Instant::Never();
  return absl::OkStatus();
}

absl::Status Keeper::Write() {
  // Another hub does better than one whose data plane or disk fails.
  const bool is_unfit = KeepsFailing(writer_->source_error(), node_.Now(), source_failing_since_);
  if (view_.is_leaf || (is_unfit && view_.live_hubs.size() > 1)) {
    writer_.reset();
    abstains_until_ = node_.Now() + kAbstainFor;
    v1::BucketHead next = stored_->head;
    ReleaseClaim(settings_.node_uid, next);
    must_read_ = true;
    return ReplaceHead(vault_, std::move(next), *stored_);
  }

  absl::Status status = writer_->Step(view_, is_empty_);
  claim_.Observe(stored_->head.claim(), node_.Now());
  is_busy_ = is_busy_ || (!is_empty_ && writer_->IsBusy());
  return status;
}

void Keeper::NoteOutcome(const absl::Status& status, Instant began) {
  absl::Status failure = status;
  if (writer_.has_value()) {
    failure.Update(writer_->source_error());
    failure.Update(writer_->history_error());
  }

  // A step that has timed out was failing from its beginning, and a misconfiguration is reported at once.
  failing_since_ = std::min(failing_since_, began);
  const bool is_lasting = KeepsFailing(failure, node_.Now(), failing_since_) || absl::IsFailedPrecondition(failure);
  report_.problem = is_lasting ? std::string(failure.message()) : "";
  report_.writes = writer_.has_value() && !is_empty_ && !stored_->head.incomplete();
  if (is_empty_ && !status.ok() && !absl::IsAborted(status)) {
    report_.awaits = std::string(status.message());
  }
  report_.is_stuck = is_empty_ && !report_.awaits.starts_with(kLoading) && node_.Now() - started_ >= kUsualStart;
}

absl::StatusOr<uint64_t> Keeper::StoreRevocations() {
  AURORA_ASSIGN_OR_RETURN(view_, node_.Look());
  uint64_t position = 0;
  const auto add_revocations = [&](v1::BucketHead& head) -> absl::Status {
    v1::BucketRecords records;
    AURORA_ASSIGN_OR_RETURN(position, node_.ReadRevocations(head.policy().coverage(), stored_revocations_, records));
    Absorb(records, *head.mutable_policy()->mutable_tail());
    return absl::OkStatus();
  };

  AURORA_ASSIGN_OR_RETURN(StoredHead stored, AmendHead(vault_, cluster_id(), add_revocations));
  stored_revocations_ = position;
  OnHead(std::move(stored));
  return position;
}

absl::Status Keeper::Finish() {
  AURORA_ASSIGN_OR_RETURN(view_, node_.Look());
  if (view_.cluster_id.empty() || view_.is_leaf || settings_.is_witness) {
    return absl::OkStatus();
  }

  // Each hub adds its own, because the others may stop before they have received it.
  AURORA_ASSIGN_OR_RETURN(const StoredHead known, ReadHead(vault_));
  std::array<v1::BucketRecords, kSeriesKinds.size()> last_records;
  absl::Status unread;
  // The hub that was still filling a new head completes it with these records.
  bool completes_head = writer_.has_value() && !is_empty_ && known.head.incomplete();
  for (const SeriesKind kind : kSeriesKinds) {
    const auto i = static_cast<size_t>(kind);
    absl::StatusOr<v1::BucketRecords> records = ReadAllAfter(*sources_[i], SeriesOf(known.head, kind).coverage());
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
    ReleaseClaim(settings_.node_uid, head);
    UnlistHub(settings_.node_uid, head);
    return absl::OkStatus();
  };
  AURORA_RETURN_IF_ERROR(AmendHead(vault_, cluster_id(), add_and_release).status());
  return unread;
}

const std::string& Keeper::cluster_id() const {
  return view_.cluster_id.empty() ? settings_.awaited_cluster : view_.cluster_id;
}

bool Keeper::IsLive(const std::string& node_uid) const {
  return std::ranges::any_of(view_.live_hubs, [&](const v1::BucketHub& hub) { return hub.node_uid() == node_uid; });
}

// An earlier attempt to finish may have released the claim. A hub that has taken it since then has raised its term.
bool Keeper::WasLastClaimedHere(const v1::BucketClaim& claim) const {
  return claim.node_uid() == settings_.node_uid ||
         (claim.node_uid().empty() && claim.term() == stored_->head.claim().term());
}

bool Keeper::MayWrite() const {
  return !view_.is_leaf && !settings_.is_witness && node_.Now() >= abstains_until_;
}

ClaimWatch::Holder Keeper::Holder() const {
  const std::string& holder = stored_->head.claim().node_uid();
  if (holder == settings_.node_uid) {
    return ClaimWatch::Holder::kSelf;
  }
  if (IsLive(holder)) {
    return ClaimWatch::Holder::kLive;
  }
  return view_.cluster_id.empty() ? ClaimWatch::Holder::kStranger : ClaimWatch::Holder::kFailed;
}

}  // namespace aurora::bucket
