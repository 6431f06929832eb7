#include "tests/sim/cluster/bucket_invariants.h"

#include <algorithm>
#include <utility>

#include "controlplane/bucket/archive/head.h"
#include "controlplane/policy/store/row_codec.h"
#include "shared/schema/kinds.h"

namespace aurora::clustersim {
namespace {

constexpr Duration kNewcomersEvery = Ms(25);

void AddRecords(const v1::BucketRecords& records, BucketContents& contents) {
  contents.spending.Merge(records);
  for (const v1::BucketRow& row : records.rows()) {
    if (row.kind() != schema::kAuthKey) {
      continue;
    }
    contents.keys.insert(row.id());
    if (store::DecodeRow(row.row()).value().facts.ended_at.has_value()) {
      contents.revoked.insert(row.id());
    }
  }
}

BucketContents ReadContents(s3::ObjectStore& store) {
  bucket::Vault vault(store, crypto::Secret(std::string(crypto::kSealKeyBytes, '\0')));  // the key of every World
  const bucket::StoredHead stored = bucket::ReadHead(vault).value();
  BucketContents contents;
  contents.head = stored.head;

  for (const bucket::SeriesKind kind : bucket::kSeriesKinds) {
    const v1::BucketSeries& series = bucket::SeriesOf(stored.head, kind);
    AddRecords(series.tail(), contents);
    for (const v1::BucketPart& part : series.parts()) {
      v1::BucketRecords records;
      if (!vault.Read(part.name(), records).ok()) {
        contents.lost_parts.insert(part.name());
      }
      AddRecords(records, contents);
    }
  }
  contents.is_whole = !stored.is_lost && !stored.head.incomplete() && contents.lost_parts.empty();
  return contents;
}

}  // namespace

BucketInvariants::BucketInvariants(World& world, const Spending& spending) : world_(world), spending_(spending) {
  world_.bucket().on_change = [this](Bucket::Author author) { OnChange(author); };
  Review();
}

void BucketInvariants::OnChange(Bucket::Author author) {
  const BucketContents before = std::exchange(contents_, ReadContents(world_.bucket().store()));

  // A part that is removed between its upload and the next head leaves a gap only when that head is written.
  const bool shows_intrusion = std::ranges::any_of(contents_.lost_parts, [&](const std::string& name) {
    return !before.lost_parts.contains(name) && world_.bucket().WasRemovedByIntruder(name);
  });
  if (author == Bucket::Author::kIntruder || shows_intrusion) {
    // SECURITY.md states that such a writer can bring revoked keys back.
    last_intrusion_ = world_.now();
    world_.invariants().StopCheckingRevocations();
    for (auto& [index, newcomer] : newcomers_) {
      newcomer.owed = {};
    }
    return;
  }

  const bool is_displaced = contents_.head.displaced_cluster_id() == before.head.identity().cluster_id() &&
                            !contents_.head.displaced_cluster_id().empty();
  if (is_displaced && std::exchange(expects_yield_, false)) {
    return;
  }

  CheckNothingLost(before);
  if (contents_.head.claim().restoring() && contents_.head.claim().term() != before.head.claim().term()) {
    NoteRestore(contents_.head.claim());
  }
}

// The two sides of a restore beside members do not know of each other, so `--strict` cannot wait for the other side.
void BucketInvariants::NoteRestore(const v1::BucketClaim& claim) {
  const auto is_survivor = [](const Machine* one) { return !one->destroyed() && !one->LastClusterId().empty(); };
  if (excuses_restores_ && claim.term() > 1 && std::ranges::any_of(world_.machines(), is_survivor)) {
    world_.invariants().StopCheckingRevocations();
  }
}

// ---- 7. No node takes anything from the bucket, or adds spending that has not happened

void BucketInvariants::CheckNothingLost(const BucketContents& before) {
  if (!std::ranges::includes(contents_.keys, before.keys)) {
    world_.Fail("invariant 7: a node has taken a key from the bucket");
  }
  if (!std::ranges::includes(contents_.revoked, before.revoked)) {
    world_.Fail("invariant 7: a node has taken a revocation from the bucket");
  }
  if (!contents_.spending.Covers(before.spending)) {
    world_.Fail("invariant 7: a node has taken spending from the bucket");
  }
  if (!spending_.total().Covers(contents_.spending)) {
    world_.Fail("invariant 7: the bucket has more spending than there was");
  }
  if (before.is_whole && !contents_.is_whole) {
    world_.Fail("invariant 7: a node has left a gap in the bucket");
  }
  if (before.is_whole && contents_.head.identity().cluster_id() != before.head.identity().cluster_id()) {
    world_.Fail("invariant 7: another cluster has taken the bucket");
  }
}

// ---- 8. A revocation without a warning is in the bucket

void BucketInvariants::OnRevoking(const std::string& key) {
  revoking_[key] = world_.now();
}

void BucketInvariants::OnRevocationStored(const std::string& key) {
  if (!contents_.revoked.contains(key) && last_intrusion_ < revoking_[key]) {
    world_.Fail("invariant 8: the revocation of " + key + " has got no warning, but the bucket lacks it");
  }
}

// ---- 9. An empty node is not ready before it has what the bucket had at its start

void BucketInvariants::Review() {
  world_.kernel().After(kNewcomersEvery, nullptr, [this] { Review(); });
  for (const Machine* const machine : world_.machines()) {
    Newcomer& newcomer = newcomers_[machine->host().index];
    if (newcomer.joined != machine->joined()) {
      newcomer = {.joined = machine->joined(), .is_checked = false, .owed = contents_};
    }
    if (!newcomer.is_checked && machine != exempt_ && machine->IsReady()) {
      newcomer.is_checked = true;
      CheckNewcomer(*machine, newcomer.owed);
    }
  }
}

void BucketInvariants::CheckNewcomer(const Machine& machine, const BucketContents& owed) {
  const std::string violation = "invariant 9: " + machine.name() + " is ready, but ";
  for (const std::string& key : owed.keys) {
    if (owed.revoked.contains(key) && machine.Accepts(key)) {
      world_.Fail(violation + "accepts the revoked " + key);
    } else if (!revoking_.contains(key) && !machine.Accepts(key)) {
      world_.Fail(violation + "rejects " + key);
    }
  }

  // The totals of a leaf are those of its hubs.
  if (!machine.IsLeaf() && !machine.ledger().Covers(owed.spending)) {
    world_.Fail(violation + "lacks spending that the bucket had");
  }
}

}  // namespace aurora::clustersim
