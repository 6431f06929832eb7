// The roles of large clusters of many regions, in steps of a second. Each member sees the cluster as
// it was one to three seconds ago. Every leaf counts as attached; rank_test.cc covers the uplinks.
#include <deque>
#include <numeric>
#include <utility>

#include "controlplane/cluster/hubs/plan.h"
#include "controlplane/cluster/hubs/role.h"
#include "controlplane/cluster/hubs/shares.h"
#include "shared/base/rng.h"
#include "tests/controlplane/cluster/hubs/regions.h"
#include "tests/support/test.h"

namespace aurora::hubs {
namespace {

class RoleWorld {
 public:
  explicit RoleWorld(uint64_t seed) : rng_(seed) {}

  // The nodes arrive in batches, either region after region or mixed.
  void Grow(const Sizes& sizes) {
    std::vector<uint32_t> order(sizes.size());
    std::iota(order.begin(), order.end(), 0);
    Shuffle(order);
    std::vector<uint32_t> arrivals;
    for (const uint32_t region : order) {
      arrivals.insert(arrivals.end(), sizes[region], region);
    }
    if (rng_.Below(3) == 0) {
      Shuffle(arrivals);
    }

    for (const uint32_t region : arrivals) {
      Join(region);
      if (rng_.Below(20) == 0) {
        Run(1 + rng_.Below(4));
      }
    }
  }

  void Join(uint32_t region) {
    Node& node = nodes_.emplace_back();
    node.uid = node.node_id = "n" + std::to_string(++joined_);
    node.region = region;
    node.zone = static_cast<uint32_t>(rng_.Below(3));
    node.started_ms = second_ * 1000;
    node.member = joined_ <= 3;  // they have bootstrapped the cluster
    processes_.push_back({.lag = rng_.Below(kLagMax)});
  }

  // Kills the youngest leaf or hub of the region, if it has one.
  void Kill(uint32_t region, bool leaf) {
    for (size_t i = nodes_.size(); i-- > 0;) {
      if (nodes_[i].region == region && nodes_[i].leaf == leaf) {
        nodes_.erase(nodes_.begin() + static_cast<ptrdiff_t>(i));
        processes_.erase(processes_.begin() + static_cast<ptrdiff_t>(i));
        return;
      }
    }
  }

  // For less than kRoleDelay, gossip lacks the nodes that match.
  template <class F>
  void LoseBriefly(F matches) {
    for (size_t i = 0; i < nodes_.size(); ++i) {
      processes_[i].is_lost = matches(nodes_[i]);
    }
    Run(kDelaySeconds - 1);
    for (Process& process : processes_) {
      process.is_lost = false;
    }
    Run(kQuietSeconds);
  }

  void Run(size_t seconds) {
    for (size_t i = 0; i < seconds; ++i) {
      Gossip();
      ++second_;
      for (size_t at = 0; at < nodes_.size(); ++at) {
        Step(nodes_[at], processes_[at]);
      }
    }
  }

  // Runs until no role changes any more. The plan must then have no change left to make.
  void Settle() {
    const int64_t deadline = second_ + 400;
    size_t before = 0;
    do {
      REQUIRE(second_ < deadline);
      before = changes_;
      Run(kQuietSeconds);
    } while (changes_ != before);

    const Plan plan = MakePlan(nodes_, true);
    REQUIRE(plan.promote.empty());
    REQUIRE(plan.demote.empty());
    const Sizes hubs = HubsByRegion(nodes_);
    REQUIRE(std::reduce(hubs.begin(), hubs.end()) <= kHubsMax);
  }

  const std::vector<Node>& nodes() const { return nodes_; }
  size_t changes() const { return changes_; }

  static constexpr size_t kDelaySeconds = 10;

 private:
  static constexpr size_t kLagMax = 3;
  static constexpr size_t kQuietSeconds = kDelaySeconds + kLagMax + 2;

  struct Process {
    size_t lag = 0;
    bool is_lost = false;
    int64_t changed_at = 0;
    Role role{kHubsPerRegion};
  };
  struct View {
    std::vector<Node> nodes;
    std::set<std::string, std::less<>> named;  // by the plan
  };

  void Shuffle(std::vector<uint32_t>& values) {
    for (size_t left = values.size(); left > 1; --left) {
      std::swap(values[left - 1], values[rng_.Below(left)]);
    }
  }

  void Gossip() {
    View& view = history_.emplace_front();
    view.nodes.reserve(nodes_.size() + 1);
    for (size_t i = 0; i < nodes_.size(); ++i) {
      if (!processes_[i].is_lost) {
        view.nodes.push_back(nodes_[i]);
      }
    }
    const Plan plan = MakePlan(view.nodes, true);
    view.named.insert(plan.promote.begin(), plan.promote.end());
    view.named.insert(plan.demote.begin(), plan.demote.end());
    history_.resize(std::min(history_.size(), kLagMax));
  }

  // A node that joins gets the whole view of its seed, so a newcomer's view has no lag.
  void Step(Node& self, Process& process) {
    View& view = history_[self.member ? std::min(process.lag, history_.size() - 1) : 0];

    // A node that is in the view as it is, and that no plan names, has nothing to do. This saves most of the time.
    const bool is_idle =
        self.member && second_ - process.changed_at > int64_t{kLagMax} && !view.named.contains(self.uid);
    if (is_idle || process.is_lost) {
      process.role = Role(kHubsPerRegion);
      return;
    }

    auto own = std::ranges::find(view.nodes, self.uid, &Node::uid);
    const bool is_listed = own != view.nodes.end();
    own = is_listed ? own : view.nodes.insert(own, self);
    const Node as_gossiped = std::exchange(*own, self);
    const Instant now = Instant::FromMicros(second_ * 1'000'000);
    const bool changes = process.role.ShouldChange(now, self, view.nodes, /*has_hub=*/true);
    *own = as_gossiped;
    view.nodes.resize(view.nodes.size() - (is_listed ? 0 : 1));

    if (changes && self.member) {
      ++changes_;
      process.changed_at = second_;
    }
    self.leaf = self.leaf != changes;
    self.member = true;
  }

  Rng rng_;
  std::vector<Node> nodes_;
  std::vector<Process> processes_;  // at the same positions
  std::deque<View> history_;
  int64_t second_ = 1000;
  size_t joined_ = 0;
  size_t changes_ = 0;  // of the roles of members
};

// Some regions are large, and most are small.
Sizes UnequalSizes(uint64_t seed) {
  Rng rng(seed);
  Sizes sizes(2 + rng.Below(kHubsMax - 1));
  std::ranges::generate(sizes, [&rng] { return 5 + rng.Below(rng.Below(5) == 0 ? 500 : 70); });
  return sizes;
}

// If sixteen hubs suffice even for regions that are somewhat larger, each region has two places for each leaf.
void CheckEnoughHubs(const Sizes& sizes, const Sizes& hubs) {
  size_t needed = 0;
  for (const size_t size : sizes) {
    needed += 1 + (size + size / 8 + 8) / kNodesPerNeededHub;
  }
  for (size_t region = 0; region < sizes.size(); ++region) {
    CHECK(hubs[region] >= 1);
    CHECK((needed > kHubsMax || hubs[region] * kNodesPerNeededHub >= sizes[region]));
  }
  if (sizes.size() > kFewRegions) {
    CHECK(std::reduce(hubs.begin(), hubs.end()) == kHubsMax);
  }
}

constexpr uint64_t kHistories = 8;

}  // namespace

TEST_CASE("ten regions reach the same hubs in any order of arrival") {
  for (uint64_t seed = 0; seed < kHistories; ++seed) {
    CAPTURE(seed);
    RoleWorld world(seed);
    world.Grow(kTenRegions);
    world.Settle();
    CHECK(HubsByRegion(world.nodes()) == kHubsOfTenRegions);
  }
}

TEST_CASE("regions of any size get the hubs that they need, and keep them while their sizes wobble") {
  for (uint64_t seed = 0; seed < kHistories; ++seed) {
    const Sizes sizes = UnequalSizes(seed);
    CAPTURE(seed, sizes);
    RoleWorld world(seed);
    world.Grow(sizes);
    world.Settle();
    CheckEnoughHubs(sizes, HubsByRegion(world.nodes()));

    // Each half of the regions in turn has three more nodes, for longer than kRoleDelay. The first rounds may move a
    // hub that was close to moving anyway.
    size_t before = 0;
    for (uint32_t round = 0; round < 4; ++round) {
      before = round == 2 ? world.changes() : before;
      for (uint32_t i = 0; i < 3 * sizes.size(); ++i) {
        if (const uint32_t region = i / 3; region % 2 == round % 2) {
          world.Join(region);
        }
      }
      world.Settle();
      for (uint32_t i = 0; i < 3 * sizes.size(); ++i) {
        if (const uint32_t region = i / 3; region % 2 == round % 2) {
          world.Kill(region, /*leaf=*/true);
        }
      }
      world.Settle();
    }
    CHECK(world.changes() == before);
  }
}

TEST_CASE("no role changes when gossip briefly loses leaves, whole regions, or one of the hubs of a region") {
  RoleWorld world(1);
  world.Grow(kTenRegions);
  world.Settle();
  const size_t before = world.changes();
  const std::string hub =
      std::ranges::find_if(world.nodes(), [](const Node& n) { return !n.leaf && n.region == 1; })->uid;

  world.LoseBriefly([](const Node& node) { return node.leaf && node.region == 0; });
  world.LoseBriefly([](const Node& node) { return node.region < 4; });
  world.LoseBriefly([](const Node& node) { return node.region >= 7; });
  world.LoseBriefly([&hub](const Node& node) { return node.uid == hub; });
  CHECK(world.changes() == before);
}

TEST_CASE("a failed hub is replaced in its own region, and no other role changes") {
  RoleWorld world(2);
  world.Grow(kTenRegions);
  world.Settle();
  for (uint32_t region = 0; region < kTenRegions.size(); ++region) {
    const size_t before = world.changes();
    world.Kill(region, /*leaf=*/false);
    world.Settle();
    CHECK(HubsByRegion(world.nodes()) == kHubsOfTenRegions);
    CHECK(world.changes() == before + 1);
  }
}

}  // namespace aurora::hubs
