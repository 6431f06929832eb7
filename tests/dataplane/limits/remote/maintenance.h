// Maintenance: hubs that pause, restart, die and lose packets, while two leaves serve the turns of agents. It has the
// real keepers, servers and clients, and streams that deliver in order and late, as TCP does. Thread: one.
// Always: a seed gives the same run.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "dataplane/limits/ledger/calendar.h"
#include "shared/base/rng.h"
#include "tests/dataplane/limits/remote/fleet.h"

namespace aurora::remote {

class Maintenance {
 public:
  // A turn whose prompt is 95 % cached costs a small part of its estimate.
  static constexpr int64_t kEstimate = 1000;
  static constexpr int64_t kUsualCost = 100;

  struct Setup {
    size_t hubs = 3;
    quota::Limit budget = {quota::Id(1, quota::Window::kMonth), 1'000'000'000};
    int64_t start_s = quota::Cluster::kUnix + 600;
  };

  Maintenance(const Setup& setup, uint64_t seed) : setup_(setup), rng_(seed), hubs_(setup.hubs) {
    for (size_t i = 0; i < kLeaves; ++i) {
      Leaf& leaf = leaves_.emplace_back();
      leaf.run = std::make_unique<FleetLeaf>(SettingsOf(Fleet::kFirstLeaf + i), now(), LeafDisk());
      leaf.run->keeper.SetLimits(now(), {&setup_.budget, 1}).IgnoreError();
      leaf.run->share.SetCensus({.live_nodes = static_cast<int64_t>(setup.hubs + kLeaves)});
    }
    for (size_t i = 0; i < hubs_.size(); ++i) {
      Start(i);
    }
    Run(3000);
  }

  void SetTraffic(bool on) { traffic_ = on; }
  // A lost packet delays its stream until a retransmission gets through.
  void SetLossPercent(uint64_t percent) { loss_percent_ = percent; }
  void Pause(size_t hub, int64_t ms) { hubs_[hub].paused_until_ms = ms_ + ms; }
  // The hub sends its last frame and saves its totals. It does not wait for the requests of its leaves.
  void Stop(size_t hub) {
    hubs_[hub].stopping = true;
    Run(200);
    Save(hubs_[hub]);
    Kill(hub);
  }
  // What the hub has not delivered yet is lost, and the others notice that its streams are closed a little later.
  void Kill(size_t hub) {
    hubs_[hub].run = nullptr;
    std::erase_if(streams_, [&](const auto& each) { return each.first.first == IdOf(hub); });
    Run(static_cast<int64_t>(rng_.Below(500)));
    for (size_t other = 0; other < hubs_.size(); ++other) {
      CallHub(other, [&](FleetHub& run, quota::Outbox& out) { run.keeper.Failed(now(), IdOf(hub), out); });
    }
    TellLeaves();
  }
  void Start(size_t hub) {
    std::erase_if(streams_, [&](const auto& each) { return each.first.second == IdOf(hub); });
    hubs_[hub].run = std::make_unique<FleetHub>(SettingsOf(IdOf(hub)), now());
    hubs_[hub].stopping = false;
    CallHub(hub, [&](FleetHub& run, quota::Outbox& out) {
      run.server.restoration().End();
      run.keeper.Restore(now(), hubs_[hub].disk);
      run.keeper.SetLimits(now(), {&setup_.budget, 1}).IgnoreError();
      run.keeper.SetMembers(now(), OthersOf(hub), out).IgnoreError();
    });
    for (const quota::NodeId other : OthersOf(hub)) {
      const bool runs = hubs_[other - 1].run != nullptr;
      CallHub(hub, [&](FleetHub& run, quota::Outbox& out) {
        if (runs) {
          run.keeper.Connected(now(), other, out);
        } else {
          run.keeper.Failed(now(), other, out);
        }
      });
      CallHub(other - 1, [&](FleetHub& run, quota::Outbox& out) { run.keeper.Connected(now(), IdOf(hub), out); });
    }
    TellLeaves();
  }

  void Run(int64_t ms) {
    for (const int64_t end = ms_ + ms; ms_ < end; ms_ += kStepMs) {
      Deliver();
      for (size_t i = 0; i < hubs_.size(); ++i) {
        StepHub(i);
      }
      for (size_t i = 0; i < leaves_.size(); ++i) {
        StepLeaf(i);
      }
    }
  }

  // Returns the cost of the requests that began in the present period and have ended.
  int64_t Bill() { return bills_[Period()]; }
  // Returns by how much the budget exceeds the bill, on the running hubs that count the least and the most.
  std::pair<int64_t, int64_t> Excess() {
    std::vector<int64_t> excess;
    for (Hub& hub : hubs_) {
      if (hub.run != nullptr) {
        excess.push_back(hub.run->keeper.BalanceOf(now(), setup_.budget.id).spent() - Bill());
      }
    }
    return {std::ranges::min(excess), std::ranges::max(excess)};
  }
  int64_t rejected() const { return rejected_; }
  Rng& rng() { return rng_; }

 private:
  static constexpr size_t kLeaves = 2;
  static constexpr int64_t kStepMs = 10;

  struct Hub {
    std::unique_ptr<FleetHub> run;
    std::vector<quota::Total> disk;
    int64_t paused_until_ms = 0;
    bool stopping = false;
  };
  struct Turn {
    int64_t cost = 0;
    int64_t steps = 0;
    uint32_t period = 0;
    bool admitted = false;
  };
  struct Leaf {
    std::unique_ptr<FleetLeaf> run;
    std::map<Ticket, Turn> turns;
  };
  struct Packet {
    int64_t arrives_ms = 0;
    std::function<void()> deliver;
  };

  quota::Moment now() const { return {Instant::FromMicros(5'000'000 + ms_ * 1000), setup_.start_s + ms_ / 1000}; }
  uint32_t Period() const { return quota::PeriodAt(quota::WindowOf(setup_.budget.id), now().unix_seconds); }
  static quota::NodeId IdOf(size_t hub) { return hub + 1; }
  std::vector<quota::NodeId> OthersOf(size_t hub) const {
    std::vector<quota::NodeId> others;
    for (size_t i = 0; i < hubs_.size(); ++i) {
      if (i != hub) {
        others.push_back(IdOf(i));
      }
    }
    return others;
  }
  quota::Keeper::Settings SettingsOf(quota::NodeId id) {
    return {.node = id, .life = ++lives_, .first_number = static_cast<uint64_t>(setup_.start_s * 1000 + ms_)};
  }
  bool IsPaused(quota::NodeId node) const { return node <= hubs_.size() && ms_ < hubs_[node - 1].paused_until_ms; }

  void Send(quota::NodeId from, quota::NodeId to, std::function<void()> deliver) {
    int64_t delay_ms = kStepMs;
    for (int64_t timeout_ms = 200; timeout_ms < 10'000 && rng_.Below(100) < loss_percent_; timeout_ms *= 2) {
      delay_ms += timeout_ms;
    }
    streams_[{from, to}].push_back({ms_ + delay_ms, std::move(deliver)});
  }
  void Deliver() {
    for (auto& [ends, packets] : streams_) {
      for (; !packets.empty() && packets.front().arrives_ms <= ms_ && !IsPaused(ends.second); packets.pop_front()) {
        packets.front().deliver();
      }
    }
  }
  void CallHub(size_t hub, const std::function<void(FleetHub&, quota::Outbox&)>& call) {
    if (hubs_[hub].run == nullptr) {
      return;
    }
    quota::Outbox out;
    call(*hubs_[hub].run, out);

    std::deque<quota::TestFrame> frames;
    quota::Enqueue(IdOf(hub), out, frames);
    for (const quota::TestFrame& frame : frames) {
      Send(frame.from, frame.to, [this, frame] {
        CallHub(frame.to - 1, [&](FleetHub& run, quota::Outbox& reply) {
          run.keeper.Receive(now(), frame.from, frame.head, frame.entries, reply);
        });
      });
    }
  }
  static void Save(Hub& hub) {
    hub.disk.clear();
    hub.run->keeper.TakeTotals(true, hub.disk);
  }
  void StepHub(size_t hub) {
    if (hubs_[hub].run == nullptr || IsPaused(IdOf(hub))) {
      return;
    }
    CallHub(hub, [this](FleetHub& run, quota::Outbox& out) {
      run.server.Expire(now().at);
      run.keeper.Step(now(), out);
    });
    if (ms_ % 1000 == 0) {
      Save(hubs_[hub]);
    }
  }

  void TellLeaves() {
    for (size_t i = 0; i < leaves_.size(); ++i) {
      std::vector<quota::NodeId> two;
      for (size_t k = 0; k < hubs_.size() && two.size() < 2; ++k) {
        if (const size_t hub = (i + k) % hubs_.size(); hubs_[hub].run != nullptr) {
          two.push_back(IdOf(hub));
        }
      }
      std::vector<quota::NodeId> retiring;
      for (size_t hub = 0; hub < hubs_.size(); ++hub) {
        if (hubs_[hub].run != nullptr && std::ranges::count(two, IdOf(hub)) == 0) {
          retiring.push_back(IdOf(hub));
        }
      }
      leaves_[i].run->totals.Advance(now());
      leaves_[i].run->client.SetHubs(two, retiring);
    }
  }
  void Serve(size_t hub, size_t leaf, Batch batch) {
    CallHub(hub, [&](FleetHub& run, quota::Outbox& out) {
      Batch response{.kind = Batch::Kind::kNotReady, .number = batch.number};
      if (!hubs_[hub].stopping) {
        response = run.server.Receive(now(), Fleet::kFirstLeaf + leaf, batch);
        run.keeper.Step(now(), out);
      }

      Send(IdOf(hub), Fleet::kFirstLeaf + leaf, [this, hub, leaf, response] {
        leaves_[leaf].run->totals.Advance(now());
        leaves_[leaf].run->client.Receive(now().at, IdOf(hub), response);
      });
    });
  }
  // Returns true if the turn has ended.
  bool Advance(Client& client, Ticket ticket, Turn& turn) {
    if (const std::optional<Grant> grant = client.TakeVerdict(ticket); grant.has_value()) {
      if (grant->kind != Grant::Kind::kAdmitted) {
        ++rejected_;
        return true;
      }
      turn.admitted = true;
      turn.period = Period();
    }
    if (!turn.admitted) {
      return false;
    }

    const bool ends = turn.steps-- == 0;
    if (ends || (turn.steps == 50 && turn.cost > kEstimate)) {
      client.Update(ticket, {&turn.cost, 1}, ends);
    }
    bills_[turn.period] += ends ? turn.cost : 0;
    return ends;
  }
  void StepLeaf(size_t i) {
    Leaf& leaf = leaves_[i];
    Client& client = leaf.run->client;
    leaf.run->totals.Advance(now());
    if (traffic_ && rng_.OneIn(10)) {
      const int64_t cost = rng_.OneIn(50) ? 2 * kEstimate : static_cast<int64_t>(rng_.Below(2 * kUsualCost));
      const Ticket ticket = client.Ask(now().at, {{setup_.budget.id, kEstimate}});
      leaf.turns[ticket] = {.cost = cost, .steps = static_cast<int64_t>(rng_.Below(400))};
    }
    for (auto turn = leaf.turns.begin(); turn != leaf.turns.end();) {
      turn = Advance(client, turn->first, turn->second) ? leaf.turns.erase(turn) : std::next(turn);
    }
    client.TakeDecided();

    if (client.NextDeadline() > now().at) {
      return;
    }
    if (auto next = client.Next(now().at); next.has_value()) {
      Send(Fleet::kFirstLeaf + i, next->first, [this, i, next] { Serve(next->first - 1, i, next->second); });
    }
  }

  const Setup setup_;
  Rng rng_;
  int64_t ms_ = 0;
  quota::Life lives_ = 0;
  std::vector<Hub> hubs_;
  std::deque<Leaf> leaves_;
  std::map<std::pair<quota::NodeId, quota::NodeId>, std::deque<Packet>> streams_;  // by sender and receiver
  bool traffic_ = false;
  uint64_t loss_percent_ = 0;
  std::map<uint32_t, int64_t> bills_;  // by period
  int64_t rejected_ = 0;
};

}  // namespace aurora::remote
