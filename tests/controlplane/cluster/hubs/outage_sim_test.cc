// Whole clusters under kills, lost disks, partitions, frozen nodes and replacements, in steps of a second. Role,
// Restore, RecentNodes and SearchesSeeds are the real ones. Gossip, streams and bootstrap are models: a node is listed
// until it has been silent for some seconds, its stream lasts longer, and three empty nodes that see no member for
// kBootstrapWait bootstrap a cluster. AURORA_OUTAGE_SEEDS sets the number of seeds. While no view changes, steps are
// longer.
#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>

#include "controlplane/cluster/hubs/recent.h"
#include "controlplane/cluster/hubs/restore.h"
#include "controlplane/cluster/hubs/role.h"
#include "shared/base/rng.h"
#include "tests/support/test.h"

namespace aurora::hubs {
namespace {

constexpr size_t kSeeds = 3;  // the first machines
constexpr int64_t kKeepLostSeconds = 30;
constexpr int64_t kStreamSeconds = 15;
constexpr int64_t kRejoinSeconds = 30;
constexpr int64_t kSettledSeconds = 11;  // after a change, until gossip has shown it to all
constexpr int64_t kLongStepSeconds = 5;

class Outage {
 public:
  Outage(size_t count, uint64_t seed) : machines_(count), rng_(seed) {
    const bool never = seed % 4 == 0;
    for (size_t i = 0; i < count; ++i) {
      machines_[i].node.fixed = never && i >= kSeeds;
      Replace(i);
      Run(i + 1 == kSeeds ? 10 : 0);
    }
    Run(20);
    REQUIRE(clusters_ == 1);
  }

  // Without `seconds` the fault lasts for a random time.
  void Fault(std::optional<uint64_t> kind = std::nullopt, std::optional<int64_t> seconds = std::nullopt) {
    const size_t one = rng_.Below(machines_.size());
    switch (kind.value_or(rng_.Below(8))) {
      case 0:
        ForEach([&](size_t i) { machines_[i].up &= machines_[i].node.leaf; });
        break;
      case 1:
        ForEach([&](size_t i) { machines_[i].up &= rng_.Below(2) == 0; });
        break;
      case 2:
        ForEach([&](size_t i) { machines_[i].side = rng_.Below(3); });
        break;
      case 3:
        ForEach([&](size_t i) { machines_[i].frozen = rng_.Below(3) == 0; });
        break;
      case 4:
        Restart(one);
        break;
      case 5:
        Heal();
        break;
      case 6:
        ReplaceBesideSurvivor(one, one + 1);
        break;
      default:
        ReplaceBesideSurvivor(0, kSeeds);
    }
    Run(seconds.value_or(1 + static_cast<int64_t>(rng_.Below(70))));
  }

  void Finish() {
    Heal();
    ForEach([&](size_t i) {
      if (!machines_[i].up) {
        Restart(i);
      }
    });
    Run(kRejoinSeconds * 2 + kKeepLostSeconds + 200);
    size_t hubs = 0;
    for (const Machine& machine : machines_) {
      REQUIRE(machine.cluster == 1);
      REQUIRE(HasHub(machine));
      hubs += machine.node.leaf ? 0U : 1U;
    }
    REQUIRE(hubs >= kHubsPerRegion);
    REQUIRE(hubs <= kHubsMax);
  }
  size_t restorations() const { return restorations_; }

 private:
  struct Heard {
    Node node;
    int64_t at = 0;
  };
  struct Machine {
    Node node;
    size_t cluster = 0;  // 0: none
    bool up = false;
    bool frozen = false;
    size_t side = 0;
    size_t gossip = 0;  // machines with the same number know each other
    bool has_served = false;
    int64_t hub_heard_at = 0;
    int64_t unopposed_since = 0;
    std::map<size_t, Heard> view;
    RecentNodes recent;
    std::optional<Restore> restore;
    Role role{kHubsPerRegion};
  };

  template <class F>
  void ForEach(F visit) {
    for (size_t i = 0; i < machines_.size(); ++i) {
      visit(i);
    }
  }
  Instant Now() const { return Instant::FromMicros(second_ * 1'000'000); }
  static bool Runs(const Machine& machine) { return machine.up && !machine.frozen; }
  static bool Reaches(const Machine& a, const Machine& b) { return Runs(a) && Runs(b) && a.side == b.side; }
  bool HasHub(const Machine& machine) const {
    return !machine.node.leaf || second_ - machine.hub_heard_at < kStreamSeconds;
  }
  void Heal() {
    for (Machine& machine : machines_) {
      machine.side = 0;
      machine.frozen = false;
    }
  }

  // It contacts the seeds and the nodes that it has stored.
  void Restart(size_t i) {
    Machine& machine = machines_[i];
    const std::vector<RecentNode> stored = std::exchange(machine.recent, {}).All();
    if (machine.node.leaf) {
      machine.recent.Load(Now(), stored);
    }
    machine.up = true;
    machine.frozen = false;
    machine.node.started_ms = second_ * 1000;
    machine.gossip = ++names_;
    machine.hub_heard_at = second_ - kStreamSeconds;
    machine.unopposed_since = second_;
    machine.view.clear();
    machine.restore.emplace(Now(), Duration::Seconds(kKeepLostSeconds));
    machine.role = Role(kHubsPerRegion);
    Contact(machine, machine.node.member ? machines_.size() : kSeeds);
  }
  void Replace(size_t i) {
    const bool never = machines_[i].node.fixed;
    Machine& machine = machines_[i] = {};
    machine.node.uid = "u" + std::to_string(++names_);
    machine.node.node_id = rng_.Below(2) == 0 ? machine.node.uid : "n" + std::to_string(i);
    machine.node.leaf = machine.node.fixed = never;
    machine.node.serves_stale = true;
    Restart(i);
  }
  // Nothing is promised for empty nodes that no survivor can reach.
  void ReplaceBesideSurvivor(size_t begin, size_t end) {
    Heal();
    Run(kStreamSeconds);
    bool survivor = false;
    ForEach([&](size_t i) { survivor |= (i < begin || i >= end) && machines_[i].up && machines_[i].node.member; });
    if (survivor) {
      ForEach([&](size_t i) { machines_[i].up &= i < begin || i >= end; });
      Run(static_cast<int64_t>(rng_.Below(2) * rng_.Below(80)));
      for (size_t i = begin; i < end; ++i) {
        Replace(i);
      }
      Run(10);
    }
  }

  void Contact(const Machine& machine, size_t first_machines) {
    for (size_t i = 0; i < first_machines; ++i) {
      if (const size_t other = machines_[i].gossip; other != machine.gossip && Reaches(machine, machines_[i])) {
        changed_at_ = second_;
        ForEach([&](size_t k) {
          machines_[k].gossip = machines_[k].gossip == other ? machine.gossip : machines_[k].gossip;
        });
      }
    }
  }

  void Run(int64_t seconds) {
    changed_at_ = second_;
    for (const int64_t end = second_ + seconds; second_ < end;) {
      step_ = second_ - changed_at_ < kSettledSeconds ? 1 : std::min(kLongStepSeconds, end - second_);
      second_ += step_;
      ForEach([&](size_t i) {
        if (Runs(machines_[i])) {
          Step(i);
        }
      });
    }
  }

  // Returns the live nodes, the machine's own first. An empty hub joins through any member, a leaf through a hub,
  // and neither before it has had a step to choose its role.
  std::vector<Node> Listen(size_t i) {
    Machine& machine = machines_[i];
    auto next = machine.view.begin();
    ForEach([&](size_t k) {
      const Machine& other = machines_[k];
      if (k == i || other.gossip != machine.gossip || !Reaches(machine, other)) {
        return;
      }
      next = machine.view.try_emplace(next, k);
      next->second.node = other.node;
      (next++)->second.at = second_;
      if (other.node.member && second_ * 1000 > machine.node.started_ms + 1000 &&
          !(machine.node.leaf && other.node.leaf)) {
        machine.cluster = machine.cluster == 0 ? other.cluster : machine.cluster;
        changed_at_ = std::exchange(machine.node.member, true) ? changed_at_ : second_;
        machine.hub_heard_at = other.node.leaf ? machine.hub_heard_at : second_;
      }
    });
    std::erase_if(machine.view,
                  [&](const auto& each) { return second_ - each.second.at > 5 + int64_t(each.first % 5); });
    std::vector<Node> nodes = {machine.node};
    nodes.reserve(machine.view.size() + 1);
    for (const auto& [k, heard] : machine.view) {
      nodes.push_back(heard.node);
      nodes.back().suspect = second_ - heard.at > 2;
    }
    return nodes;
  }

  void Bootstrap(Machine& machine, const std::vector<Node>& nodes) {
    const auto empty_hubs = static_cast<size_t>(std::ranges::count(nodes, false, &Node::leaf));
    if (machine.node.leaf || std::ranges::any_of(nodes, &Node::member) || empty_hubs < kSeeds) {
      machine.unopposed_since = second_;
    } else if (Duration::Seconds(second_ - machine.unopposed_since) >= kBootstrapWait) {
      machine.cluster = ++clusters_;
      machine.node.member = true;
      REQUIRE(clusters_ == 1);
    }
  }

  void Step(size_t i) {
    Machine& machine = machines_[i];
    Node& self = machine.node;
    const std::vector<Node> nodes = Listen(i);
    Bootstrap(machine, nodes);
    const bool has_hub = HasHub(machine);
    machine.recent.Observe(Now(), nodes, has_hub);
    const bool outlasts_hubs = machine.recent.KnowsHub();
    REQUIRE((outlasts_hubs || !machine.has_served));
    machine.has_served = outlasts_hubs;
    const bool searches = self.leaf ? SearchesSeeds(self, nodes) : self.member;
    const int64_t every = searches ? kSeedSearchEvery.millis() / 1000 : kRejoinSeconds;
    if ((second_ + static_cast<int64_t>(i)) % every < step_) {
      Contact(machine, kSeeds);
    }
    const Restore::Facts facts{has_hub, self.leaf && outlasts_hubs, machine.recent.SeesMostLeaves()};
    const bool restores = machine.restore->ShouldPromote(Now(), self, nodes, facts);
    restorations_ += restores ? 1U : 0U;
    if (restores || machine.role.ShouldChange(Now(), self, nodes, self.leaf && has_hub)) {
      self.leaf = !self.leaf;
      changed_at_ = second_;
    }
  }

  std::vector<Machine> machines_;
  Rng rng_;
  int64_t second_ = 100;
  int64_t step_ = 1;
  int64_t changed_at_ = 0;
  size_t names_ = 0;
  size_t clusters_ = 0;
  size_t restorations_ = 0;
};

void RunOutages(size_t count, uint64_t seeds) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the test has one thread
  if (const char* const given = std::getenv("AURORA_OUTAGE_SEEDS"); given != nullptr) {
    seeds = std::strtoull(given, nullptr, 10);
  }
  size_t restorations = 0;
  for (uint64_t seed = 0; seed < seeds; ++seed) {
    CAPTURE(seed);
    Outage outage(count, seed);
    for (int i = 0; i < 12; ++i) {
      outage.Fault();
    }
    outage.Finish();
    restorations += outage.restorations();
  }
  CHECK(restorations > 0);
}

}  // namespace

TEST_CASE("after any outage of 6 nodes there is one cluster with hubs, and no leaf has had to stop serving") {
  RunOutages(6, 40);
}

TEST_CASE("after any outage of 20 nodes there is one cluster with hubs, and no leaf has had to stop serving") {
  RunOutages(20, 4);
}

TEST_CASE("1024 nodes are one cluster after each kind of outage in turn", "[.]") {
  Outage outage(1024, 1);
  for (uint64_t kind = 0; kind < 8; ++kind) {
    outage.Fault(kind, kKeepLostSeconds * 2);
  }
  outage.Finish();
  CHECK(outage.restorations() > 0);
}

}  // namespace aurora::hubs
