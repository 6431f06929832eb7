#include "controlplane/bucket/archive/keeper.h"

#include <algorithm>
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
constexpr Duration kAbstainFor = Duration::Seconds(30);
// In this time a running cluster finds its prefix taken, also if its nodes are restarted one by one.
constexpr Duration kNewClusterYieldsFor = Duration::Seconds(600);
// A leaf has noticed the loss of its hubs by then.
constexpr Duration kHubsStoreWithin = Duration::Seconds(30);

// Keeps the time at which a run of failures has begun, and returns true once it has lasted kProblemAfter.
bool KeepsFailing(const absl::Status& status, Instant now, Instant& since) {
  since = status.ok() ? Instant::Never() : std::min(since, now);
  return now >= since + kProblemAfter;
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
  ReviewPresence(status);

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
  if (IsSettledLeaf() && !writer_.has_value()) {
    NoteDelivered();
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
  if (stored_->head.displaced_cluster_id() == cluster_id() && !node_.HasApiWrite()) {
    return Yield();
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

void Keeper::NoteDelivered() {
  if (node_.Now() >= next_delivered_at_) {
    delivered_ = std::exchange(next_delivered_, view_.own_feed);
    next_delivered_at_ = node_.Now() + kHubsStoreWithin;
  }
}

absl::Status Keeper::Yield() {
  const std::string text = "this cluster is new, and yields to cluster " + stored_->head.identity().cluster_id() +
                           ", which was running before it";
  AURORA_RETURN_IF_ERROR(node_.Yield(settings_.node_uid, stored_->head.identity().cluster_id()));
  node_.Event("warning", "cluster_yields", text);
  return Unavailable(text);
}

void Keeper::ReviewPresence(const absl::Status& step) {
  const bool follows_claim = !view_.cluster_id.empty() && !IsSettledLeaf() && stored_.has_value() && CheckHead().ok();
  if (!follows_claim) {
    presence_.Announce(/*is_cut_off=*/false);
    presence_.RemoveSilent(view_.absent, /*may_judge=*/false);
    return;
  }

  // A claim that is not renewed shows that other nodes may be unable to write too.
  const bool is_cut_off = Holder() == ClaimWatch::Holder::kFailed;
  const bool has_current_head = (step.ok() || absl::IsAborted(step)) && !claim_.HasLapsed();
  presence_.Announce(is_cut_off && !claim_.HasLapsed());
  presence_.RemoveSilent(view_.absent, /*may_judge=*/!is_cut_off && has_current_head);
}

bool Keeper::IsHeadDue() const {
  if (must_read_ || writer_.has_value()) {
    return must_read_;
  }
  const bool is_calm = !is_empty_ && !view_.is_leaf && Holder() == ClaimWatch::Holder::kLive;
  return node_.Now() - read_at_ >= (is_calm ? kRenewEvery : kSearchEvery);
}

void Keeper::OnHead(StoredHead stored) {
  const v1::BucketClaim before = stored_.has_value() ? stored_->head.claim() : v1::BucketClaim();
  stored_ = std::move(stored);
  read_at_ = node_.Now();
  must_read_ = false;

  // Empty nodes may have created a cluster because they had started too early, or after the prefix was emptied.
  displaced_.clear();
  const bool is_foreign = !stored_->is_lost && !CheckHead().ok();
  if (is_foreign && view_.is_used && !is_empty_ && MayDisplace(stored_->head, settings_.label, node_.UnixMs())) {
    displaced_ = std::exchange(stored_->head, {}).identity().cluster_id();
    stored_->is_lost = true;
  }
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

absl::Status Keeper::WriterIsUnreachable(const v1::BucketHub& hub) {
  return Unavailable(absl::StrCat("the hub ", hub.node_id(), " still writes to the bucket, but does not respond at ",
                                  hub.gossip_addr(), ": open that port for TCP and UDP between the nodes"));
}

absl::Status Keeper::Follow() {
  if (view_.cluster_id.empty() || settings_.is_witness || is_empty_) {
    return absl::OkStatus();
  }

  // An older head may name another hub, but its repair must not wait for that claim to lapse.
  if (const bool is_repair = is_rolled_back_; MayWrite() && (is_repair || claim_.MayTake(Holder()))) {
    const std::string displaced = displaced_;
    AURORA_RETURN_IF_ERROR(TakeClaim());
    if (!displaced.empty()) {
      node_.Event("warning", "bucket_repaired",
                  "empty nodes have just created cluster " + displaced + " in the bucket, so this hub has replaced it");
    } else if (is_repair) {
      node_.Event("warning", "bucket_repaired",
                  "the object `head` was deleted, damaged or rolled back, so this hub writes its own records to the "
                  "bucket again");
    }
    is_busy_ = true;
    return absl::OkStatus();
  }

  if (view_.is_leaf && claim_.HasLapsed()) {
    node_.OnClaimLapsed();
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
    AURORA_ASSIGN_OR_RETURN(next, RebuildHead(vault_, cluster_id(), displaced_));
  } else if (is_empty_ && next.claim().term() == 0) {
    next.set_new_until_unix_ms(node_.UnixMs() + kNewClusterYieldsFor.millis());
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
  if (status.ok() && !has_continued_ && HasAllOfRestore()) {
    has_continued_ = true;
    node_.ContinueCluster();
  }
  return status;
}

// The hubs through which an empty node has joined may be lost before it has caught up with one of them.
bool Keeper::HasAllOfRestore() const {
  const auto has_loaded = [this](SeriesKind kind) { return loaders_[static_cast<size_t>(kind)].IsComplete(); };
  const bool has_waited = node_.Now() - holder_seen_at_ >= kUsualStart;
  return settings_.is_empty && !is_empty_ && has_waited && has_loaded(SeriesKind::kPolicy) &&
         has_loaded(SeriesKind::kSpending);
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
    head.clear_new_until_unix_ms();
    return absl::OkStatus();
  };

  AURORA_ASSIGN_OR_RETURN(StoredHead stored, AmendHead(vault_, cluster_id(), add_revocations));
  stored_revocations_ = position;
  OnHead(std::move(stored));
  return position;
}

const std::string& Keeper::cluster_id() const {
  return view_.cluster_id.empty() ? settings_.awaited_cluster : view_.cluster_id;
}

bool Keeper::IsLive(const std::string& node_uid) const {
  return std::ranges::any_of(view_.live_hubs, [&](const v1::BucketHub& hub) { return hub.node_uid() == node_uid; });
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
