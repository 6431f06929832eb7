#include "controlplane/bucket/archive/writer.h"

#include <algorithm>
#include <utility>

#include "controlplane/bucket/archive/claim.h"
#include "shared/base/status.h"

namespace aurora::bucket {
namespace {

// A script that edits without a pause causes one write in this time.
constexpr Duration kEditsEvery = Duration::Seconds(1);
constexpr Duration kSweepEvery = Duration::Seconds(30);
constexpr Duration kSourceRetry = Duration::Millis(500);
// Each deletion is a request, and the next renewal must not wait for many.
constexpr int kDeletionsPerSweep = 32;

template <class Hubs>
std::set<std::string> AddressesOf(const Hubs& hubs) {
  std::set<std::string> addresses;
  for (const v1::BucketHub& hub : hubs) {
    addresses.insert(hub.gossip_addr());
  }
  return addresses;
}

}  // namespace

void DescribeCluster(const View& view, Node& node, v1::BucketHead& head) {
  head.mutable_hubs()->Assign(view.live_hubs.begin(), view.live_hubs.end());
  head.mutable_identity()->mutable_gossip_keys()->Assign(view.gossip_keys.begin(), view.gossip_keys.end());
  node.UpdateIdentity(*head.mutable_identity());
  ReviewNewCluster(node, head);
}

void ReviewNewCluster(Node& node, v1::BucketHead& head) {
  if (head.new_until_unix_ms() != 0 && (node.UnixMs() >= head.new_until_unix_ms() || node.HasApiWrite())) {
    head.clear_new_until_unix_ms();
  }
}

Writer::Writer(const Deps& deps)
    : deps_(deps),
      last_commit_(deps_.node.Now()),
      last_renewal_(last_commit_),
      next_sweep_(last_commit_ + kRenewEvery) {
  const std::string& cluster_id = deps_.stored.head.identity().cluster_id();
  for (const SeriesKind kind : kSeriesKinds) {
    const auto i = static_cast<size_t>(kind);
    Uploader& uploader = uploaders_.emplace_back(kind, cluster_id, deps_.vault, *deps_.sources[i], deps_.node);
    if (kind != SeriesKind::kHistory) {
      uploader.RequestRewrite();
      continue;
    }

    // The history can be large. Its source learns from the parts what the bucket has, and sends only the rest.
    deps_.sources[i]->Seek({});
    deps_.loaders[i].Forget();
    deps_.loaders[i].Expect(deps_.stored.head.history());
  }
}

absl::Status Writer::Step(const View& view, bool is_restoring) {
  const Instant now = deps_.node.Now();
  const bool is_renewal_due = now - last_renewal_ >= kRenewEvery;

  // The history comes first, so that the time which it takes does not age the others.
  for (const SeriesKind kind : {SeriesKind::kHistory, SeriesKind::kSpending, SeriesKind::kPolicy}) {
    const auto i = static_cast<size_t>(kind);
    if (!is_restoring && now >= retry_at_[i]) {
      errors_[i] = Advance(kind, is_renewal_due || !errors_[i].ok());
      retry_at_[i] = errors_[i].ok() ? Instant() : deps_.node.Now() + kSourceRetry;
    }
  }
  if (!is_renewal_due && !IsCommitDue(view, is_restoring)) {
    return absl::OkStatus();
  }

  AURORA_RETURN_IF_ERROR(Commit(view, is_restoring));
  if (is_renewal_due) {
    last_renewal_ = now;
  }

  const bool is_rewriting = std::ranges::any_of(uploaders_, &Uploader::IsRewriting);
  if (is_restoring || is_rewriting || now < next_sweep_) {
    return absl::OkStatus();
  }
  return Sweep();
}

absl::Status Writer::Advance(SeriesKind kind, bool is_renewal_due) {
  Loader& loader = deps_.loaders[static_cast<size_t>(kind)];
  Uploader& uploader = uploaders_[static_cast<size_t>(kind)];
  if (!loader.IsComplete()) {
    const absl::Status status = loader.Step();
    if (absl::IsDataLoss(status)) {
      loader.Skip();
      Repair(kind, std::string(status.message()));
      return absl::OkStatus();
    }
    AURORA_RETURN_IF_ERROR(status);
  }

  const bool must_read = kind == SeriesKind::kPolicy || is_renewal_due || uploader.IsBusy();
  return loader.IsComplete() && must_read ? uploader.Advance(SeriesOf(std::as_const(deps_.stored.head), kind))
                                          : absl::OkStatus();
}

bool Writer::IsBusy() const {
  for (size_t i = 0; i < uploaders_.size(); ++i) {
    if (errors_[i].ok() && (!deps_.loaders[i].IsComplete() || uploaders_[i].IsBusy())) {
      return true;
    }
  }
  return false;
}

bool Writer::IsCommitDue(const View& view, bool is_restoring) const {
  const v1::BucketHead& head = deps_.stored.head;
  const bool may_write_edits = deps_.node.Now() - last_commit_ >= kEditsEvery;
  for (size_t i = 0; i < uploaders_.size(); ++i) {
    const bool is_due = uploaders_[i].NeedsCommit() || (uploaders_[i].has_edits() && may_write_edits);
    if (is_due && deps_.loaders[i].IsComplete() && (may_write_edits || errors_[i].ok())) {
      return true;
    }
  }

  // New nodes wait for these two.
  const bool has_other_hubs = AddressesOf(view.live_hubs) != AddressesOf(head.hubs());
  return (has_other_hubs && (may_write_edits || head.hubs().empty())) || head.claim().restoring() != is_restoring;
}

absl::Status Writer::Commit(const View& view, bool is_restoring) {
  const Instant began = deps_.node.Now();
  v1::BucketHead next = deps_.stored.head;
  next.mutable_claim()->set_renewals(next.claim().renewals() + 1);
  next.mutable_claim()->set_restoring(is_restoring);
  DescribeCluster(view, deps_.node, next);

  std::vector<SeriesKind> prepared;
  auto is_rewritten = is_rewritten_;
  for (const SeriesKind kind : kSeriesKinds) {
    const auto i = static_cast<size_t>(kind);
    if (!is_restoring && deps_.loaders[i].IsComplete()) {
      AURORA_RETURN_IF_ERROR(uploaders_[i].Prepare(SeriesOf(next, kind)));
      prepared.push_back(kind);
      is_rewritten[i] = is_rewritten[i] || !uploaders_[i].IsBusy();
    }
  }
  next.set_incomplete(next.incomplete() && !(is_rewritten[0] && is_rewritten[1]));

  AURORA_RETURN_IF_ERROR(ReplaceHead(deps_.vault, std::move(next), deps_.stored));
  last_commit_ = began;
  is_rewritten_ = is_rewritten;
  for (const SeriesKind kind : prepared) {
    uploaders_[static_cast<size_t>(kind)].OnCommitted();
    deps_.loaders[static_cast<size_t>(kind)].NoteWritten(SeriesOf(deps_.stored.head, kind));
  }
  return absl::OkStatus();
}

absl::Status Writer::Sweep() {
  next_sweep_ = deps_.node.Now() + kSweepEvery;
  const v1::BucketHead& head = deps_.stored.head;
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed,
                          deps_.vault.store().List(PartsFolder(head.identity().cluster_id())));

  std::set<std::string> unused;
  for (const s3::Listed& object : listed) {
    unused.insert(object.name);
  }
  for (const SeriesKind kind : kSeriesKinds) {
    if (const std::vector<std::string> lost = LostParts(SeriesOf(head, kind), listed); !lost.empty()) {
      Repair(kind, "the object " + lost.front() + " is missing or was changed");
    }
    for (const v1::BucketPart& part : SeriesOf(head, kind).parts()) {
      unused.erase(part.name());
    }
  }

  // An object is deleted only at its second sweep. A new node may still be reading it, or, if this hub was paused, its
  // successor may just have uploaded it.
  int deletions = 0;
  for (const std::string& name : std::exchange(unused_, unused)) {
    if (unused.contains(name) && ++deletions <= kDeletionsPerSweep) {
      AURORA_RETURN_IF_ERROR(deps_.vault.store().Delete(name));
    }
  }
  return absl::OkStatus();
}

void Writer::Repair(SeriesKind kind, const std::string& cause) {
  uploaders_[static_cast<size_t>(kind)].RequestRewrite();
  deps_.node.Event("warning", "bucket_repaired", cause + ", so this hub writes its own records to the bucket again");
}

}  // namespace aurora::bucket
