// Replication in large clusters: a real core for each node, with the roles and uplinks that the hub cores choose.
#include "controlplane/cluster/hubs/plan.h"
#include "shared/base/rng.h"
#include "tests/controlplane/policy/replication/rig.h"
#include "tests/support/test.h"

namespace aurora::replication::testing {
namespace {

constexpr Duration kSimStep = Duration::Millis(20);

class Constellation {
 public:
  // The first three nodes are hubs, and promote as many others as the plan calls for.
  explicit Constellation(int count) : rig(count, {}, false), nodes_(static_cast<size_t>(count)) {
    for (int i = 0; i < count; ++i) {
      node(i) = {.uid = Uid(i), .node_id = "", .sync_addr = "", .leaf = i >= 3, .member = true};
      node(i).region = static_cast<uint32_t>(i % 3);
    }
    for (const std::string& uid : hubs::MakePlan(nodes_, true).promote) {
      node(IndexOf(uid)).leaf = false;
    }
    for (int i = 0; i < count; ++i) {
      rig.node(i).leaf = node(i).leaf;
      rig.core(i).SetLeaf(node(i).leaf);
      (node(i).leaf ? leaves : mesh).push_back(i);
    }
    for (const int hub : mesh) {
      SetMembers(hub, mesh);
      for (const int other : mesh) {
        if (other < hub) {
          rig.Link(other, hub);
        }
      }
    }
  }

  void Attach(int leaf) {
    const std::vector<const hubs::Node*> ranked = hubs::RankHubs(node(leaf), nodes_);
    const std::vector<int> chosen = {IndexOf(ranked[0]->uid), IndexOf(ranked[1]->uid)};
    SetMembers(leaf, chosen);
    for (const int hub : chosen) {
      if (uplinks_[leaf].insert(hub).second) {
        rig.Link(leaf, hub);
      }
    }
  }
  void Detach(int leaf) {
    for (const int hub : std::exchange(uplinks_[leaf], {})) {
      rig.Cut(leaf, hub);
    }
  }
  // Its leaves move to their next hub.
  void KillHub(int hub) {
    std::erase(mesh, hub);
    node(hub).leaf = true;
    for (const int other : mesh) {
      rig.Cut(other, hub);
      SetMembers(other, mesh);
    }
    for (const int leaf : leaves) {
      if (uplinks_[leaf].erase(hub) > 0) {
        rig.Cut(leaf, hub);
        Attach(leaf);
      }
    }
  }
  // The leaves of which a hub reports that they enforce the row, as wait=all collects them.
  std::set<int> Enforcing(const std::string& id) {
    std::set<int> enforcing;
    for (const int hub : mesh) {
      const WaitReport report = rig.core(hub).ReportLeaves({"Alias", id}, rig.node(hub).rows.at(id).first, true);
      for (const Member& leaf : report.enforced) {
        enforcing.insert(IndexOf(leaf.uid));
      }
    }
    return enforcing;
  }

  Rig rig;
  std::vector<int> mesh;  // the hubs
  std::vector<int> leaves;

 private:
  hubs::Node& node(int i) { return nodes_[static_cast<size_t>(i)]; }
  void SetMembers(int i, const std::vector<int>& indices) {
    std::vector<Member> members;
    members.reserve(indices.size());
    for (const int index : indices) {
      members.push_back({Uid(index), "n" + std::to_string(index)});
    }
    rig.Do(i, [&](Outbox& out) { rig.core(i).SetMembers(rig.now(), members, {}, out); });
  }

  std::vector<hubs::Node> nodes_;
  std::map<int, std::set<int>> uplinks_;  // by leaf
};

// Revokes a key while some leaves do not load it and one hub dies.
void CheckRevocation(Constellation& cluster, const std::string& id, Rng& rng) {
  Rig& rig = cluster.rig;
  std::set<int> prompt;
  for (const int leaf : cluster.leaves) {
    rig.node(leaf).auto_apply = rng.Below(10) > 0;
    if (rig.node(leaf).auto_apply) {
      prompt.insert(leaf);
    }
  }
  rig.Write(cluster.mesh.front(), id, "1!");
  cluster.KillHub(cluster.mesh[1 + rng.Below(cluster.mesh.size() - 1)]);
  rig.Run(kSimStep * 3);
  CHECK(cluster.Enforcing(id) == prompt);
  for (const int leaf : cluster.leaves) {
    REQUIRE(rig.node(leaf).rows.contains(id));
    rig.Apply(leaf);
  }
  rig.Run(kSimStep);
  CHECK(cluster.Enforcing(id).size() == cluster.leaves.size());
}

}  // namespace

TEST_CASE("among 256 and 1024 nodes, wait=all counts exactly the leaves that enforce a row, also while hubs die",
          "[long]") {
  for (const int count : {256, 1024}) {
    Constellation cluster(count);
    for (const int leaf : cluster.leaves) {
      cluster.Attach(leaf);
    }
    cluster.rig.Run(kSimStep * 3);
    CHECK(std::ranges::all_of(cluster.leaves, [&](int leaf) { return cluster.rig.core(leaf).may_admit(); }));
    Rng rng(static_cast<uint64_t>(count));
    CheckRevocation(cluster, "first", rng);
    CheckRevocation(cluster, "second", rng);
  }
}

TEST_CASE("a hub has no more peers and names no more members after a thousand leaves than after a hundred", "[churn]") {
  Constellation cluster(1016);
  Rig& rig = cluster.rig;
  rig.Write(0, "key", "1");
  rig.Run(kSimStep);
  REQUIRE(cluster.leaves.size() == 1000);
  for (const int leaf : cluster.leaves) {
    cluster.Attach(leaf);
    rig.Deliver();
    REQUIRE(rig.node(leaf).rows.contains("key"));
    cluster.Detach(leaf);
    REQUIRE(rig.core(0).Members().size() == cluster.mesh.size());
    REQUIRE(rig.core(0).MakeHello().members.size() == cluster.mesh.size());
    REQUIRE(rig.core(0).Peers(rig.now()).size() == cluster.mesh.size() - 1);
  }
}

}  // namespace aurora::replication::testing
