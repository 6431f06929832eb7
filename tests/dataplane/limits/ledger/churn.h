// Churn: real keepers that share one monthly limit while hubs come and go, for tests. Frames arrive at once.
// Thread: one.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "dataplane/limits/ledger/driver.h"
#include "tests/dataplane/limits/ledger/cluster.h"

namespace aurora::quota {

class Churn {
 public:
  static constexpr Limit kLimit = {Id(1, Window::kMonth), int64_t{1} << 40};

  struct Hub {
    std::unique_ptr<Words> words;
    std::unique_ptr<Keeper> keeper;
    Index place = 0;
    int side = 0;
    std::vector<NodeId> members;
  };

  // By the clock of the hub that is being called.
  Moment now() const {
    const int64_t behind_s = called_ == slow_hub ? 600 : 0;
    return {Instant::FromMicros(5'000'000 + ms_ * 1000), Cluster::kUnix + ms_ / 1000 - behind_s};
  }
  const std::map<NodeId, Hub>& running() const { return running_; }
  int64_t admitted() const { return admitted_; }
  int64_t Spent(NodeId id) const { return running_.at(id).keeper->Explain(now(), running_.at(id).place).spent; }
  std::vector<Total> Cells(NodeId id) {
    Save(id);
    std::vector<Total> cells;
    running_.at(id).keeper->TakeTotals(true, cells);
    return cells;
  }
  std::vector<Total> Disk(NodeId id) {
    std::vector<Total> rows;
    for (const auto& [node, row] : disks_[id]) {
      rows.push_back(row);
    }
    return rows;
  }

  // From its disk, if it has run before.
  void Start(NodeId id, int side = 0) {
    called_ = id;
    Hub& hub = running_[id];
    hub.side = side;
    hub.words = std::make_unique<Words>(1);
    const Keeper::Settings settings{.node = id,
                                    .life = ++lives_,
                                    .first_number = static_cast<uint64_t>(now().unix_seconds) * 1000,
                                    .rules = {.keep_lost = Duration::Seconds(120)}};
    hub.keeper = std::make_unique<Keeper>(settings, *hub.words, now());
    hub.keeper->Restore(now(), Disk(id));
    hub.place = hub.keeper->SetLimits(now(), {&kLimit, 1}).value().places[0];
    Join(id);
  }
  void Spend(NodeId id, int64_t units) {
    const Hub& hub = running_.at(id);
    Booking booking{.limit = hub.place, .units = units};
    if (hub.keeper->ready() && Admission(*hub.words, 0).Admit({&booking, 1}).kind == Verdict::Kind::kAdmitted) {
      admitted_ += units;
    }
  }
  // A request that is reported, and then refunded in full.
  void SpendAndRefund(NodeId id) {
    const Hub& hub = running_.at(id);
    Booking booking{.limit = hub.place, .units = 500};
    Admission admission(*hub.words, 0);
    if (admission.Admit({&booking, 1}).kind == Verdict::Kind::kAdmitted) {
      Run(1);
      admission.Settle(booking, 0);
    }
  }
  void WriteRow(NodeId id, const Total& row) { disks_[id][static_cast<int64_t>(row.node)] = row; }
  void Link(NodeId a, NodeId b) {
    blocked.erase(std::minmax(a, b));
    Call(a, [&](Keeper& keeper, Outbox& out) { keeper.Connected(now(), b, out); });
  }
  void Leave(NodeId id) {
    Run(1);
    Save(id);
    const int side = running_.at(id).side;
    running_.erase(id);
    Remove(id, side);
  }
  // After it has reported its spending, which would otherwise be lost. It stays a member.
  void Kill(NodeId id) {
    Run(1);
    running_.erase(id);
    for (auto& [other, hub] : running_) {
      Call(other, [&](Keeper& keeper, Outbox& out) { keeper.Failed(now(), id, out); });
    }
  }
  // It is a leaf for a while, and then a hub again.
  void StepDownAndBack(NodeId id) {
    Run(1);
    Hub& hub = running_.at(id);
    hub.keeper->Resign(now());
    hub.members.clear();
    Remove(id, hub.side);
    Run(5);
    Join(id);
  }
  void CutOff(const std::vector<NodeId>& ids) {
    for (const NodeId id : ids) {
      running_.at(id).side = 1;
    }
    for (auto& [id, hub] : running_) {
      for (auto& [other, peer] : running_) {
        if (hub.side != peer.side) {
          Call(id, [&, other = other](Keeper& keeper, Outbox& out) { keeper.Failed(now(), other, out); });
        }
      }
    }
  }
  void Heal() {
    for (auto& [id, hub] : running_) {
      if (std::exchange(hub.side, 0) == 1) {
        Join(id);
      }
    }
  }
  void Run(int seconds) {
    for (const int64_t end = ms_ + int64_t{seconds} * 1000; ms_ < end;) {
      ms_ += 250;
      for (auto& [id, hub] : running_) {
        Call(id, [&](Keeper& keeper, Outbox& out) { keeper.Step(now(), out); });
        if ((static_cast<uint64_t>(ms_) / 250 + id) % 40 == 0) {
          Save(id);
        }
      }
      Deliver();
    }
  }

  NodeId slow_hub = UINT64_MAX;                 // its clock is 10 minutes behind
  std::set<std::pair<NodeId, NodeId>> blocked;  // links that lose all frames; the lower id first
  std::function<void(NodeId, const std::vector<Total>&)> on_save;
  std::function<void(NodeId from, const Head&, std::vector<Entry>&)> on_frame;

 private:
  void Save(NodeId id) {
    std::vector<Total> totals;
    running_.at(id).keeper->TakeTotals(false, totals);
    for (const Total& total : totals) {
      if (total.node == kFolded) {
        std::erase_if(disks_[id], [&](const auto& row) { return row.second.version <= total.version; });
      }
      disks_[id][static_cast<int64_t>(total.node)] = total;
    }
    if (on_save) {
      on_save(id, totals);
    }
  }
  // Links the hub with all of its side that it has no link to.
  void Join(NodeId id) {
    std::vector<NodeId> peers;
    for (auto& [other, peer] : running_) {
      if (other != id && peer.side == running_.at(id).side) {
        peers.push_back(other);
        AddMembers(other, {id});
      }
    }
    AddMembers(id, peers);
    for (const NodeId other : peers) {
      Call(id, [&](Keeper& keeper, Outbox& out) { keeper.Connected(now(), other, out); });
    }
    Run(2);
  }
  // Like gossip, a hub remembers only so many dead members.
  void AddMembers(NodeId id, const std::vector<NodeId>& added) {
    std::vector<NodeId>& members = running_.at(id).members;
    for (const NodeId other : added) {
      std::erase(members, other);
      members.push_back(other);
    }
    const auto dead = [&](NodeId other) { return !running_.contains(other); };
    while (std::count_if(members.begin(), members.end(), dead) > 4) {
      members.erase(std::find_if(members.begin(), members.end(), dead));
    }
    Call(id, [&](Keeper& keeper, Outbox& out) { keeper.SetMembers(now(), members, out).IgnoreError(); });
  }
  void Remove(NodeId id, int side) {
    for (auto& [other, hub] : running_) {
      if (other != id && hub.side == side) {
        std::erase(hub.members, id);
        AddMembers(other, {});
      }
    }
  }
  void Call(NodeId id, const std::function<void(Keeper&, Outbox&)>& call) {
    called_ = id;
    Outbox out;
    call(*running_.at(id).keeper, out);
    Enqueue(id, out, frames_);
  }
  void Deliver() {
    for (; !frames_.empty(); frames_.pop_front()) {
      TestFrame& frame = frames_.front();
      if (!running_.contains(frame.from) || !running_.contains(frame.to) ||
          blocked.contains(std::minmax(frame.from, frame.to)) ||
          running_.at(frame.from).side != running_.at(frame.to).side) {
        continue;
      }
      if (on_frame) {
        on_frame(frame.from, frame.head, frame.entries);
      }
      Call(frame.to,
           [&](Keeper& keeper, Outbox& out) { keeper.Receive(now(), frame.from, frame.head, frame.entries, out); });
    }
  }

  std::map<NodeId, Hub> running_;
  std::map<NodeId, std::map<int64_t, Total>> disks_;  // in the order of limits.db
  std::deque<TestFrame> frames_;
  NodeId called_ = 0;
  int64_t ms_ = 0;
  Life lives_ = uint64_t{1} << 32;
  int64_t admitted_ = 0;
};

// Hubs `first` to `last` each join, spend and go, every second one by a kill.
inline void ComeAndGo(Churn& churn, NodeId first, NodeId last, int side = 0) {
  for (NodeId id = first; id <= last; ++id) {
    churn.Start(id, side);
    churn.Spend(id, static_cast<int64_t>(id));
    id % 2 == 0 ? churn.Kill(id) : churn.Leave(id);
    churn.Run(8);
  }
}

}  // namespace aurora::quota
