// Roles and uplinks of whole clusters, in steps of a second. Each node sees the cluster as it was one to three seconds
// ago, which stands for gossip. A stream works if both ends are alive and on the same side of a partition.
#include <algorithm>
#include <deque>
#include <map>

#include "controlplane/cluster/hubs/plan.h"
#include "controlplane/cluster/hubs/role.h"
#include "controlplane/cluster/hubs/uplinks.h"
#include "controlplane/policy/replication/row.h"
#include "shared/base/rng.h"
#include "tests/support/test.h"

namespace aurora::hubs {
namespace {

class World {
 public:
  // `enough`: as for MakePlan.
  World(uint32_t regions, uint64_t seed, size_t enough = kHubsMax) : regions_(regions), enough_(enough), rng_(seed) {}

  void Join(size_t count) {
    for (size_t i = 0; i < count; ++i) {
      const std::string uid = "n" + std::to_string(++joined_);
      Process& process = processes_[uid];
      process.node.uid = process.node.node_id = uid;
      process.node.region = static_cast<uint32_t>(joined_ % regions_);
      process.node.zone = static_cast<uint32_t>(rng_.Below(3));
      process.node.started_ms = seconds_ * 1000 + static_cast<int64_t>(rng_.Below(1000));
      process.node.member = joined_ <= 3;  // they have bootstrapped the cluster
      process.role = Role(enough_);
      process.lag = rng_.Below(kLagMax);
    }
  }
  void MoveToZoneOf(const std::string& other, const std::string& uid) {
    processes_.at(uid).node.zone = processes_.at(other).node.zone;
  }
  template <class F>
  void KillIf(F matches) {
    std::erase_if(processes_, [&](const auto& each) { return matches(each.second.node); });
  }
  void KillOne(bool hub) {
    std::vector<std::string> uids;
    for (const auto& [uid, process] : processes_) {
      if (process.node.leaf != hub) {
        uids.push_back(uid);
      }
    }
    processes_.erase(uids[rng_.Below(uids.size())]);
  }
  template <class F>
  void Part(F cut_off) {
    for (auto& [uid, process] : processes_) {
      process.side = cut_off(process.node) ? 1 : 0;
    }
  }

  void Run(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      Views& views = history_.emplace_front();
      for (const auto& [uid, process] : processes_) {
        views[process.side].push_back(process.node);
      }
      history_.resize(std::min(history_.size(), kLagMax));
      ++seconds_;
      for (auto& [uid, process] : processes_) {
        Step(process);
      }
    }
  }

  // At rest: at most kHubsMax hubs, enough in each region, and each leaf on two hubs of its region.
  void CheckAtRest() {
    std::map<uint32_t, size_t> hubs;
    for (const auto& [uid, process] : processes_) {
      REQUIRE(process.node.member);
      hubs[process.node.region] += process.node.leaf ? 0U : 1U;
      REQUIRE(process.uplinks.size() == (process.node.leaf ? kUplinks : 0));
      for (const std::string& hub : process.uplinks) {
        REQUIRE(Works(process, hub));
        REQUIRE(processes_.at(hub).node.region == process.node.region);
      }
    }
    for (const auto& [region, count] : hubs) {
      REQUIRE(count >= std::min(kHubsPerRegion, kHubsMax / hubs.size()));
    }
    REQUIRE(Hubs(0) <= kHubsMax);
    REQUIRE(MostLeavesOfAHub() <= kLeavesPerHubMax);
    const size_t before = changes_;
    Run(static_cast<int>(kRoleDelay.millis() / 1000) + 2);
    REQUIRE(changes_ == before);
  }
  size_t Hubs(size_t side) const {
    return static_cast<size_t>(std::count_if(processes_.begin(), processes_.end(), [&](const auto& each) {
      return each.second.side == side && !each.second.node.leaf;
    }));
  }
  size_t MostLeavesOfAHub() const {
    std::map<std::string, size_t> leaves;
    size_t most = 0;
    for (const auto& [uid, process] : processes_) {
      for (const std::string& hub : process.uplinks) {
        most = std::max(most, ++leaves[hub]);
      }
    }
    return most;
  }
  // The node that carries out an admin call which `uid` receives.
  const std::string& WriterFor(const std::string& uid) const {
    const Process& process = processes_.at(uid);
    return process.node.leaf ? process.uplinks.at(0) : process.node.uid;
  }
  size_t promotions() const { return promotions_; }
  size_t orphan_seconds() const { return orphan_seconds_; }

 private:
  static constexpr size_t kLagMax = 3;
  using Views = std::map<size_t, std::vector<Node>>;  // by side
  struct Process {
    Node node;
    size_t lag = 0;
    size_t side = 0;
    Role role;
    Uplinks chooser;
    std::vector<std::string> uplinks;
  };

  bool Works(const Process& from, const std::string& uid) const {
    const auto to = processes_.find(uid);
    return to != processes_.end() && to->second.side == from.side && !to->second.node.leaf && to->second.node.member;
  }

  // A node that joins gets the whole view of its seed, so a newcomer's view has no lag.
  void Step(Process& process) {
    const Instant now = Instant::FromMicros(seconds_ * 1'000'000);
    Node& self = process.node;
    std::vector<Node>& view = history_[self.member ? std::min(process.lag, history_.size() - 1) : 0][process.side];
    auto own = std::find_if(view.begin(), view.end(), [&](const Node& node) { return node.uid == self.uid; });
    const bool listed = own != view.end();
    own = listed ? own : view.insert(view.end(), self);
    const Node as_gossiped = std::exchange(*own, self);
    std::set<std::string, std::less<>> working;
    std::copy_if(process.uplinks.begin(), process.uplinks.end(), std::inserter(working, working.end()),
                 [&](const std::string& uid) { return Works(process, uid); });
    orphan_seconds_ += self.leaf && self.member && working.empty() ? 1U : 0U;
    if (process.role.ShouldChange(now, self, view, !working.empty())) {
      REQUIRE((!self.leaf || !working.empty()));
      ++changes_;
      promotions_ += self.leaf ? 1U : 0U;
      self.leaf = !self.leaf;
    }
    process.uplinks.clear();
    if (self.leaf) {
      for (const Node* hub : process.chooser.Choose(now, RankHubs(self, view), working)) {
        process.uplinks.push_back(hub->uid);
      }
    }
    self.member = self.member || !self.leaf || !working.empty();
    *own = as_gossiped;
    view.resize(view.size() - (listed ? 0 : 1));
  }

  const uint32_t regions_;
  const size_t enough_;
  Rng rng_;
  std::map<std::string, Process> processes_;
  std::deque<Views> history_;
  int64_t seconds_ = 0;
  size_t joined_ = 0;
  size_t changes_ = 0;
  size_t promotions_ = 0;
  size_t orphan_seconds_ = 0;
};

constexpr int kSettle = 30;
constexpr int kShrink = 200;  // for thirteen hubs, one after the other

}  // namespace

TEST_CASE("1024 nodes that start at once settle, and so do those of a region after the other regions are lost") {
  World world(3, 1);
  world.Join(1024);
  world.Run(5);
  CHECK(world.Hubs(0) == kHubsMax);
  CHECK(world.promotions() == 0);
  CHECK(world.MostLeavesOfAHub() <= kLeavesPerHubMax);
  world.KillIf([](const Node& node) { return node.region != 0; });
  world.Run(kSettle);
  world.CheckAtRest();
  CHECK(world.Hubs(0) == kHubsPerRegion + 341 / kNodesPerFurtherHub);
}

TEST_CASE("a mesh that outgrows sixteen nodes shrinks to three hubs, and no leaf is ever without one") {
  for (uint64_t seed = 0; seed < 5; ++seed) {
    World world(1, seed);
    world.Join(16);
    world.Run(kSettle);
    CHECK(world.Hubs(0) == kHubsMax);
    world.Join(8);
    world.Run(kShrink);
    world.CheckAtRest();
    CHECK(world.Hubs(0) == kHubsPerRegion);
    CHECK(world.promotions() == 0);
    CHECK(world.orphan_seconds() == 0);
  }
}

TEST_CASE("a row that a thousand short-lived nodes edit has no larger version vector than after a hundred") {
  World world(1, 7, kHubsPerRegion);
  world.Join(3);
  world.Run(kSettle);
  replication::Row row;
  size_t after_hundred = 0;
  for (uint64_t i = 1; i <= 1000; ++i) {
    const std::string uid = "n" + std::to_string(i + 3);
    world.Join(1);
    world.MoveToZoneOf("n1", uid);  // a zone without a hub would get one
    world.Run(3);
    row = replication::WriteRow(row, {{world.WriterFor(uid), 1}, i}, {i, 0}, {uid, false, {}});
    world.KillIf([&](const Node& node) { return node.uid == uid; });
    after_hundred = i == 100 ? row.version.counters.size() : after_hundred;
  }
  CHECK(row.version.counters.size() == after_hundred);
  CHECK(after_hundred <= kHubsPerRegion);
}

TEST_CASE("256 nodes keep their hubs while hubs and leaves are replaced") {
  World world(3, 2);
  world.Join(256);
  world.Run(5);
  for (int i = 0; i < 40; ++i) {
    world.KillOne(i % 2 == 0);
    world.Join(1);
    world.Run(1);
  }
  world.Run(kSettle);
  world.CheckAtRest();
}

TEST_CASE("leaves take over while one hub after the other is killed, and none is ever without a hub") {
  for (uint64_t seed = 0; seed < 5; ++seed) {
    World world(1, seed);
    world.Join(40);
    world.Run(5);
    for (int i = 0; i < 20; ++i) {
      world.KillOne(true);
      world.Run(8);
    }
    world.Run(kSettle);
    world.CheckAtRest();
    CHECK(world.orphan_seconds() == 0);
  }
}

TEST_CASE("after a partition in which both sides promoted leaves, the hubs are sixteen at most again") {
  for (uint64_t seed = 0; seed < 6; ++seed) {
    const bool has_many_regions = seed % 2 != 0;
    World world(has_many_regions ? 7 : 4, seed);
    world.Join(84);
    world.Run(5);
    world.Part([](const Node& node) { return node.zone == 0; });
    world.Run(kSettle);
    CHECK(world.Hubs(0) + world.Hubs(1) > kHubsMax);
    world.Part([](const Node&) { return false; });
    world.Run(has_many_regions ? kShrink : kSettle);  // the hubs of many regions step down one at a time
    CHECK(world.Hubs(0) <= kHubsMax);
    world.Run(kShrink / 2);
    world.CheckAtRest();
  }
}

TEST_CASE("leaves that are cut off from all hubs do not become hubs") {
  World world(2, 3);
  world.Join(64);
  world.Run(5);
  world.Part([](const Node& node) { return node.leaf && node.zone == 0; });
  world.Run(kSettle);
  CHECK(world.Hubs(1) == 0);
  world.Part([](const Node&) { return false; });
  world.Run(kSettle);
  world.CheckAtRest();
}

}  // namespace aurora::hubs
