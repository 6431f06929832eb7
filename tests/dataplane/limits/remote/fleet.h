// Fleet: hubs and leaves with the real keepers, servers, clients and shares, without sockets or files. Frames between
// hubs arrive at once, and a batch and its response take one step. Thread: one.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "dataplane/limits/remote/client.h"
#include "dataplane/limits/remote/server.h"
#include "tests/dataplane/limits/ledger/cluster.h"

namespace aurora::remote {

struct FleetHub {
  FleetHub(const quota::Keeper::Settings& settings, const quota::Moment& now)
      : keeper(settings, words, now), server(keeper, words, 0, settings.life, true) {}
  quota::Words words{1};
  quota::Keeper keeper;
  Server server;
};

struct LeafDisk {
  std::vector<quota::Total> totals;
  StoredShare share;
};

// One run of a leaf's data plane.
struct FleetLeaf {
  enum class Link : uint8_t { kUp, kClosed, kSilent, kLosesResponses };

  FleetLeaf(const quota::Keeper::Settings& settings, const quota::Moment& now, const LeafDisk& disk)
      : keeper(settings, words, now),
        share(keeper, words, settings.rules, settings.life, disk.share),
        client(settings.rules.policy == quota::Policy::kFailOpen, settings.life << 32) {
    keeper.Restore(now, disk.totals);
    client.Attach(totals);
  }
  LeafDisk Save() {
    LeafDisk disk{.totals = {}, .share = share.TakeStored(true)};
    keeper.TakeTotals(true, disk.totals);
    return disk;
  }

  quota::Words words{0};
  quota::Keeper keeper;
  Share share;
  TotalsSync totals{keeper, share};
  Client client;
  Link link = Link::kUp;
};

class Fleet {
 public:
  using Link = FleetLeaf::Link;
  static constexpr int64_t kStepMs = 50;
  static constexpr quota::NodeId kFirstLeaf = 1'000'000;

  Fleet(size_t hubs, size_t leaves, std::vector<quota::Limit> limits, quota::Rules rules = {})
      : limits_(std::move(limits)), rules_(rules), nodes_(static_cast<int64_t>(hubs + leaves)), leaves_(leaves) {
    for (size_t i = 0; i < hubs; ++i) {
      AddHub();
      hub(i).server.restoration().OnLeaves(now().at, 0, true);  // no leaf has joined at bootstrap
    }
    for (size_t i = 0; i < leaves; ++i) {
      StartLeaf(i, {});
    }
    Run(3000);
  }

  quota::Moment now() const {
    return {Instant::FromMicros(5'000'000 + ms_ * 1000), quota::Cluster::kUnix + ms_ / 1000};
  }
  FleetLeaf& leaf(size_t i) { return *leaves_[i]; }
  FleetHub& hub(size_t i = 0) { return *std::next(hubs_.begin(), static_cast<ptrdiff_t>(i))->second; }
  quota::NodeId hub_id(size_t i) const { return std::next(hubs_.begin(), static_cast<ptrdiff_t>(i))->first; }
  size_t hubs() const { return hubs_.size(); }
  size_t leaves() const { return leaves_.size(); }
  int64_t Counted(quota::LimitId limit, size_t at = 0) { return hub(at).keeper.SpentByOthers(now(), limit, 1).units; }

  // With a new id and an empty disk.
  void AddHub() {
    const quota::NodeId id = ++ids_;
    auto& added = hubs_[id] = std::make_unique<FleetHub>(SettingsOf(id), now());
    added->keeper.SetLimits(now(), limits_).IgnoreError();
    TellMembers();
    for (const auto& each : hubs_) {
      if (const quota::NodeId other = each.first; other != id) {
        Call(id, [&](quota::Outbox& out) { added->keeper.Connected(now(), other, out); });
        Call(other, [&](quota::Outbox& out) { hubs_[other]->keeper.Connected(now(), id, out); });
      }
    }
  }
  void KillHub(size_t i = 0) {
    hubs_.erase(std::next(hubs_.begin(), static_cast<ptrdiff_t>(i)));
    TellMembers();
  }
  void KillHubs() {
    hubs_.clear();
    TellMembers();
  }
  // Frames between the first `count` hubs and the others are lost. Leaves reach both sides.
  void PartitionHubs(size_t count) { second_side_ = hub_id(count); }
  // Gossip gives up on the other side.
  void ReportPartition() {
    AcrossPartition([this](quota::Keeper& keeper, quota::NodeId other, quota::Outbox& out) {
      keeper.Disconnected(other);
      keeper.Failed(now(), other, out);
    });
    reported_ = true;
  }
  // Only a partition that was reported has closed the streams.
  void HealHubs() {
    if (std::exchange(reported_, false)) {
      AcrossPartition([this](quota::Keeper& keeper, quota::NodeId other, quota::Outbox& out) {
        keeper.Connected(now(), other, out);
      });
    }
    second_side_ = 0;
  }
  // It keeps its link.
  void StartLeaf(size_t i, const LeafDisk& disk) {
    const Link link = leaves_[i] == nullptr ? Link::kUp : leaves_[i]->link;
    leaves_[i] = std::make_unique<FleetLeaf>(SettingsOf(kFirstLeaf + i), now(), disk);
    leaf(i).keeper.SetLimits(now(), limits_).IgnoreError();
    leaf(i).share.SetCensus({.live_nodes = nodes_});
    SetLink(i, link);
  }
  void SetLink(size_t i, Link link) {
    leaf(i).link = link;
    std::vector<quota::NodeId> two;
    for (size_t k = 0; k < std::min<size_t>(hubs_.size(), 2) && link != Link::kClosed; ++k) {
      two.push_back(std::next(hubs_.begin(), static_cast<ptrdiff_t>((i + k) % hubs_.size()))->first);
    }
    leaf(i).totals.Advance(now());
    leaf(i).client.SetHubs(two);
    if (link == Link::kUp) {
      leaf(i).share.SetCensus({.live_nodes = nodes_});
    }
  }

  void Run(int64_t ms) {
    for (; ms > 0; ms -= kStepMs) {
      for (size_t i = 0; i < leaves_.size(); ++i) {
        StepLeaf(i);
      }
      ms_ += kStepMs;
      for (const auto& [id, hub] : hubs_) {
        Call(id, [&, &each = *hub](quota::Outbox& out) {
          each.server.Expire(now().at);
          each.server.restoration().OnLeaves(now().at, static_cast<int64_t>(leaves_.size()), true);
          each.keeper.Step(now(), out);
        });
      }
      Deliver();
    }
  }
  // Lets the time pass without any step.
  void Skip(Duration time) { ms_ += time.millis(); }

  int64_t unanswered_claims = 0;

 private:
  quota::Keeper::Settings SettingsOf(quota::NodeId id) {
    const auto unix_ms = static_cast<uint64_t>(quota::Cluster::kUnix * 1000 + ms_);
    return {.node = id, .life = ++ids_, .first_number = unix_ms, .rules = rules_, .counted = false};
  }
  template <class F>
  void Call(quota::NodeId hub, F&& call) {
    quota::Outbox out;
    call(out);
    hubs_[hub]->server.restoration().Mark(out);
    quota::Enqueue(hub, out, frames_);
  }
  bool Parted(quota::NodeId a, quota::NodeId b) const { return (a < second_side_) != (b < second_side_); }
  template <class F>
  void AcrossPartition(F call) {
    for (const auto& from : hubs_) {
      for (const auto& to : hubs_) {
        if (Parted(from.first, to.first)) {
          Call(from.first, [&](quota::Outbox& out) { call(from.second->keeper, to.first, out); });
        }
      }
    }
  }
  void Deliver() {
    for (; !frames_.empty(); frames_.pop_front()) {
      const quota::TestFrame& frame = frames_.front();
      if (hubs_.contains(frame.to) && hubs_.contains(frame.from) && !Parted(frame.from, frame.to)) {
        FleetHub& to = *hubs_[frame.to];
        Call(frame.to, [&](quota::Outbox& out) {
          to.keeper.Receive(now(), frame.from, frame.head, frame.entries, out);
          if (to.server.restoration().OnFrame(frame.head)) {
            to.keeper.TakeOver(now(), {});
          }
        });
      }
    }
  }
  void TellMembers() {
    for (const auto& [id, hub] : hubs_) {
      std::vector<quota::NodeId> others;
      for (const auto& each : hubs_) {
        others.push_back(each.first);
      }
      std::erase(others, id);
      Call(id, [&, &each = *hub](quota::Outbox& out) { each.keeper.SetMembers(now(), others, out).IgnoreError(); });
    }
    for (size_t i = 0; i < leaves_.size() && leaves_[i] != nullptr; ++i) {
      SetLink(i, leaf(i).link);
    }
  }
  // Only at its deadline, so that a deadline that is too late shows.
  void StepLeaf(size_t i) {
    FleetLeaf& each = leaf(i);
    each.totals.Advance(now());
    if (each.client.NextDeadline() > now().at && each.link == Link::kUp && !hubs_.empty()) {
      return;
    }
    auto next = each.client.Next(now().at);
    if (!next.has_value() || each.link == Link::kSilent) {
      return;
    }
    const Batch response = hubs_.at(next->first)->server.Receive(now(), kFirstLeaf + i, next->second);
    if (each.link == Link::kUp) {
      each.client.Receive(now().at, next->first, response);
    } else {
      unanswered_claims += static_cast<int64_t>(next->second.claims.size());
    }
  }

  const std::vector<quota::Limit> limits_;
  const quota::Rules rules_;
  const int64_t nodes_;
  std::map<quota::NodeId, std::unique_ptr<FleetHub>> hubs_;
  std::vector<std::unique_ptr<FleetLeaf>> leaves_;
  std::deque<quota::TestFrame> frames_;
  quota::NodeId second_side_ = 0;  // the lowest id on it; 0: no partition
  bool reported_ = false;
  int64_t ms_ = 0;
  uint64_t ids_ = 1;
};

}  // namespace aurora::remote
