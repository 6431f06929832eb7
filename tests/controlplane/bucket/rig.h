// Hubs that run the real Keeper on one MemoryStore, without a network. Their records are in memory, and time passes
// only in Run. Thread: the test's.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/bucket/archive/keeper.h"
#include "controlplane/policy/store/row_codec.h"
#include "shared/schema/kinds.h"
#include "tests/support/memory_store.h"
#include "tests/support/test.h"

namespace aurora::bucket {

inline crypto::Secret KeyOf(char filling) {
  return crypto::Secret(std::string(crypto::kSealKeyBytes, filling));
}

inline std::string TextOf(const absl::Status& status) {
  return status.ok() ? "OK" : std::string(status.message());
}

// Returns a key as it is after that many writes by one node.
inline v1::BucketRow KeyRow(const std::string& id, const std::string& spec, uint64_t writes = 1) {
  replication::Write write;
  write.spec = spec;
  v1::BucketRow row;
  row.set_kind(std::string(schema::kAuthKey));
  row.set_id(id);
  row.set_row(store::EncodeRow(replication::WriteRow({}, {{"origin", 1}, writes}, {writes, 0}, write)));
  return row;
}

inline v1::BucketRow Revoked(v1::BucketRow row) {
  replication::Row decoded = store::DecodeRow(row.row()).value();
  decoded.facts.ended_at = replication::Hlc{1, 0};
  row.set_row(store::EncodeRow(decoded));
  return row;
}

// Rows with a change feed, like the store's.
class MemorySource final : public Source {
 public:
  explicit MemorySource(uint64_t epoch = 0) : epoch_(epoch) {}

  void Put(const v1::BucketRow& row) {
    const replication::Row merged = replication::Merge(rows_[row.id()], store::DecodeRow(row.row()).value());
    if (std::exchange(rows_[row.id()], merged) != merged) {
      feed_.push_back(row);
      feed_.back().set_row(store::EncodeRow(merged));
    }
  }
  bool Has(const std::string& id) const { return rows_.contains(id); }
  bool HasRevoked(const std::string& id) const { return Has(id) && rows_.at(id).Urgent(); }
  const std::map<std::string, replication::Row>& rows() const { return rows_; }
  const std::vector<v1::BucketRow>& feed() const { return feed_; }

  absl::Status Merge(const v1::BucketRecords& records) override {
    AURORA_RETURN_IF_ERROR(error);
    std::for_each(records.rows().begin(), records.rows().end(), [this](const v1::BucketRow& row) { Put(row); });
    return absl::OkStatus();
  }

  void Seek(const v1::BucketCoverage& known) override {
    position_ = known.feeds().contains(epoch_) ? known.feeds().at(epoch_) : 0;
  }

  absl::StatusOr<std::optional<v1::BucketCoverage>> Read(v1::BucketRecords& out) override {
    constexpr size_t kRowsAtOnce = 1000;
    AURORA_RETURN_IF_ERROR(error);
    for (const size_t end = std::min(feed_.size(), position_ + kRowsAtOnce); position_ < end; ++position_) {
      *out.add_rows() = feed_[position_];
    }
    v1::BucketCoverage coverage;
    (*coverage.mutable_feeds())[epoch_] = position_;
    return position_ == feed_.size() ? std::optional(coverage) : std::nullopt;
  }

  absl::Status error;  // Merge and Read return it.

 private:
  const uint64_t epoch_;
  std::map<std::string, replication::Row> rows_;
  std::vector<v1::BucketRow> feed_;
  size_t position_ = 0;
};

struct HubOptions {
  std::string cluster_id = "c1";
  bool is_empty = false;
  crypto::SealKeys keys = KeyOf('a');
  std::string confirmation = {};
};

class RigHub final : public Node {
 public:
  RigHub(s3::ObjectStore& store, const Instant& now, uint64_t number, const HubOptions& options)
      : uid("hub-" + std::to_string(number)),
        policy(number),
        now_(now),
        awaited_(options.cluster_id),
        cluster_id_(options.is_empty ? "" : options.cluster_id),
        vault_(store, options.keys),
        keeper_({.node_uid = uid,
                 .awaited_cluster = awaited_,
                 .is_empty = options.is_empty,
                 .confirmation = options.confirmation},
                vault_, *this, {&policy, &spending, &history}) {}

  Instant Now() const override { return now_; }
  int64_t UnixMs() const override { return now_.micros() / 1000; }
  void Meet(const v1::BucketHub& /*hub*/) override {}
  void ContinueCluster() override { cluster_id_ = awaited_; }
  void RemoveSilent(const std::string& /*node_uid*/) override {}
  void OnClaimLapsed() override {}
  bool ReachesHub() override { return true; }
  bool HasApiWrite() override { return true; }
  absl::Status Yield(const std::string& /*node_uid*/, const std::string& /*cluster_id*/) override {
    return Internal("a hub with a write must not yield");
  }
  void UpdateIdentity(v1::BucketIdentity& /*identity*/) override {}
  absl::StatusOr<bool> EnforcesLoadedPolicy() override { return true; }
  void Event(std::string_view /*severity*/, std::string_view type, const std::string& /*message*/) override {
    events.emplace_back(type);
  }

  absl::StatusOr<View> Look() override {
    View view;
    view.cluster_id = cluster_id_;
    for (const std::string& live : cluster_id_.empty() ? std::vector<std::string>() : LiveUids()) {
      v1::BucketHub& hub = view.live_hubs.emplace_back();
      hub.set_node_uid(live);
      hub.set_node_id(live);
      hub.set_gossip_addr(live + ":7946");
    }
    return view;
  }

  absl::StatusOr<uint64_t> ReadRevocations(const v1::BucketCoverage& /*known*/, uint64_t after,
                                           v1::BucketRecords& out) override {
    for (size_t at = after; at < policy.feed().size(); ++at) {
      if (policy.HasRevoked(policy.feed()[at].id())) {
        *out.add_rows() = policy.feed()[at];
      }
    }
    return uint64_t{policy.feed().size()};
  }

  Keeper& keeper() { return keeper_; }
  const Keeper::Report& report() const { return keeper_.report(); }

  const std::string uid;
  MemorySource policy;
  MemorySource spending;
  MemorySource history;
  std::vector<std::string> sees;  // the uids of the other hubs that its gossip sees
  std::vector<std::string> events;
  Instant next_step;  // Never() stops the hub.

 private:
  std::vector<std::string> LiveUids() const {
    std::vector<std::string> live = sees;
    live.push_back(uid);
    return live;
  }

  const Instant& now_;
  const std::string awaited_;
  std::string cluster_id_;
  Vault vault_;
  Keeper keeper_;
};

class BucketRig {
 protected:
  RigHub& Add(const HubOptions& options = {}) { return hubs_.emplace_back(store, now_, hubs_.size() + 1, options); }

  void Run(int64_t seconds) {
    const Instant end = now_ + Duration::Seconds(seconds);
    for (; now_ < end; now_ = now_ + Duration::Millis(50)) {
      for (RigHub& hub : hubs_) {
        if (now_ >= hub.next_step) {
          hub.next_step = now_ + hub.keeper().Step();
        }
      }
    }
  }

  void KillAll() {
    for (RigHub& hub : hubs_) {
      hub.next_step = Instant::Never();
    }
  }

  // Kills all hubs, and returns an empty one that has restored the cluster.
  RigHub& Restore(HubOptions options = {}) {
    KillAll();
    options.is_empty = true;
    RigHub& hub = Add(options);
    Run(/*seconds=*/20);
    REQUIRE(hub.report().awaits == "");
    return hub;
  }

  v1::BucketHead Head(const crypto::SealKeys& keys = KeyOf('a')) {
    Vault vault(store, keys);
    return ReadHead(vault).value().head;
  }

  testing::MemoryStore store;

 private:
  Instant now_ = Instant() + Duration::Seconds(1000);
  std::deque<RigHub> hubs_;
};

}  // namespace aurora::bucket
