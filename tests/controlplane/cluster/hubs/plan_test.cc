// Who is a hub, and which hubs a leaf uses.
#include "controlplane/cluster/hubs/plan.h"

#include <algorithm>
#include <map>

#include "controlplane/cluster/hubs/role.h"
#include "controlplane/cluster/hubs/uplinks.h"
#include "tests/support/test.h"

namespace aurora::hubs {
namespace {

using Uids = std::set<std::string, std::less<>>;
const Instant kStart = Instant::FromMicros(1'000'000);

// Members that started one after the other.
void AddNodes(std::vector<Node>& nodes, int count, bool leaf, uint32_t region = 0) {
  for (int i = 0; i < count; ++i) {
    Node& node = nodes.emplace_back();
    node.uid = node.node_id = "n" + std::to_string(nodes.size() - 1);
    node.region = region;
    node.started_ms = static_cast<int64_t>(nodes.size());
    node.leaf = leaf;
    node.member = true;
  }
}

std::vector<Node> HubsAndLeaves(int hubs, int leaves) {
  std::vector<Node> nodes;
  AddNodes(nodes, hubs, false);
  AddNodes(nodes, leaves, true);
  return nodes;
}

Uids UidsOf(const std::vector<const Node*>& nodes) {
  Uids uids;
  for (const Node* node : nodes) {
    uids.insert(node->uid);
  }
  return uids;
}

}  // namespace

TEST_CASE("sixteen nodes stay hubs, and the youngest of seventeen steps down") {
  CHECK(MakePlan(HubsAndLeaves(16, 0), true).demote.empty());
  std::vector<Node> nodes = HubsAndLeaves(17, 0);
  CHECK(MakePlan(nodes, true).demote == Uids{"n16"});
  nodes[16].fixed = true;
  CHECK(MakePlan(nodes, true).demote == Uids{"n15"});
}

TEST_CASE("once the mesh has no room for all nodes, hubs step down one at a time until three are left") {
  CHECK(MakePlan(HubsAndLeaves(5, 11), true).demote.empty());
  CHECK(MakePlan(HubsAndLeaves(5, 12), true).demote == Uids{"n4"});
  CHECK(MakePlan(HubsAndLeaves(3, 14), true).demote.empty());
  std::vector<Node> nodes = HubsAndLeaves(5, 30);
  for (Node& node : nodes) {
    node.fixed = node.leaf;  // they never wanted a place
  }
  CHECK(MakePlan(nodes, true).demote.empty());
}

TEST_CASE("a newcomer becomes a leaf if its region has enough hubs and its zone has one, but no member does") {
  std::vector<Node> nodes = HubsAndLeaves(6, 0);
  CHECK(MakePlan(nodes, false, 3).demote.empty());
  for (size_t i = 2; i < nodes.size(); ++i) {
    nodes[i].member = false;
  }
  nodes[4].zone = nodes[5].zone = 1;
  CHECK(MakePlan(nodes, false, 3).demote == Uids{"n3", "n5"});
  CHECK(MakePlan(nodes, false, 5).demote == Uids{"n5"});
  CHECK(MakePlan(nodes, false).demote.empty());
}

TEST_CASE("a newcomer whose hubs fail before it has joined becomes a hub") {
  std::vector<Node> nodes = HubsAndLeaves(0, 5);
  nodes[4].member = false;
  CHECK(Role().ShouldChange(kStart, nodes[4], nodes, false));
  nodes[4].fixed = true;
  CHECK(!Role().ShouldChange(kStart, nodes[4], nodes, false));
}

TEST_CASE("the only hub of a zone steps down last") {
  std::vector<Node> nodes = HubsAndLeaves(4, 20);
  nodes[3].zone = 1;
  CHECK(MakePlan(nodes, true).demote == Uids{"n2"});
}

TEST_CASE("a region gets a further hub for each 64 nodes, and keeps it while it is a little smaller") {
  CHECK(MakePlan(HubsAndLeaves(3, 60), true).promote.empty());
  CHECK(MakePlan(HubsAndLeaves(3, 61), true).promote == Uids{"n3"});
  CHECK(MakePlan(HubsAndLeaves(4, 44), true).demote.empty());
  CHECK(MakePlan(HubsAndLeaves(4, 43), true).demote == Uids{"n3"});
  CHECK(MakePlan(HubsAndLeaves(3, 2000), true).promote.size() == kHubsMax - 3);
}

TEST_CASE("a newcomer does not become a further hub of a region that is too small to promote one") {
  std::vector<Node> nodes = HubsAndLeaves(4, 44);
  nodes[3].member = false;
  CHECK(MakePlan(nodes, false).demote == Uids{"n3"});
}

TEST_CASE("sixteen hubs stay before bootstrap") {
  std::vector<Node> nodes = HubsAndLeaves(16, 4);
  for (Node& node : nodes) {
    node.member = false;
  }
  CHECK(MakePlan(nodes, false).demote.empty());
}

TEST_CASE("a newcomer steps down at once, also if its clock is behind, and never moves a member") {
  std::vector<Node> nodes = HubsAndLeaves(17, 0);
  nodes[0].member = false;
  CHECK(MakePlan(nodes, true).demote.empty());
  CHECK(Role().ShouldChange(kStart, nodes[0], nodes, false));
}

TEST_CASE("a region without hubs gets three, at the cost of the region that has the most") {
  std::vector<Node> nodes = HubsAndLeaves(16, 0);
  AddNodes(nodes, 5, true, 1);
  nodes[20].zone = 1;
  const Plan plan = MakePlan(nodes, true);
  CHECK(plan.promote == Uids{"n16", "n17", "n20"});  // the youngest for its zone
  CHECK(plan.demote == Uids{"n13", "n14", "n15"});
}

TEST_CASE("witnesses and stopping hubs do not count for a region, and a leaf by its settings stays one") {
  std::vector<Node> nodes = HubsAndLeaves(3, 4);
  CHECK(MakePlan(nodes, true).promote.empty());
  nodes[0].witness = true;
  nodes[1].stopping = true;
  nodes[3].fixed = true;
  const Plan plan = MakePlan(nodes, true);
  CHECK(plan.promote == Uids{"n4", "n5"});
  CHECK(plan.urgent == plan.promote);
}

TEST_CASE("a leaf becomes a hub after a delay, and never while it has no hub") {
  const std::vector<Node> nodes = HubsAndLeaves(2, 2);
  Role role;
  CHECK(!role.ShouldChange(kStart, nodes[2], nodes, true));
  CHECK(role.ShouldChange(kStart + kRoleDelay, nodes[2], nodes, true));
  const std::vector<Node> cut_off = HubsAndLeaves(0, 2);
  CHECK(!role.ShouldChange(kStart + kRoleDelay * 2, cut_off[0], cut_off, false));
  CHECK(!role.ShouldChange(kStart + kRoleDelay * 9, cut_off[0], cut_off, false));
}

TEST_CASE("a leaf is not promoted on the strength of a stream to a hub that gossip suspects") {
  std::vector<Node> nodes = HubsAndLeaves(1, 2);
  CHECK(Role().ShouldChange(kStart, nodes[1], nodes, true));
  nodes[0].suspect = true;
  CHECK(!Role().ShouldChange(kStart, nodes[1], nodes, true));
}

TEST_CASE("leaves spread over the hubs of their region, the first one from their zone") {
  std::vector<Node> nodes = HubsAndLeaves(4, 400);
  AddNodes(nodes, 3, false, 1);
  std::map<std::string, int> second;
  for (size_t i = 0; i < 404; ++i) {
    nodes[i].zone = i % 4;
  }
  for (size_t i = 4; i < 404; ++i) {
    const std::vector<const Node*> ranked = RankHubs(nodes[i], nodes);
    REQUIRE(ranked.size() == 7);
    CHECK(ranked[0]->zone == nodes[i].zone);
    CHECK(ranked[3]->region == 0);
    ++second[ranked[1]->uid];
  }
  for (const auto& [uid, leaves] : second) {
    CHECK((leaves > 70 && leaves < 130));
  }
}

TEST_CASE("a leaf keeps its hubs until better ones work, and dials further ones while its own do not") {
  const std::vector<Node> nodes = HubsAndLeaves(4, 0);
  const std::vector<const Node*> ranked = {&nodes[0], &nodes[1], &nodes[2], &nodes[3]};
  Uplinks uplinks;
  CHECK(UidsOf(uplinks.Choose(kStart, ranked, {})) == Uids{"n0", "n1"});
  CHECK(UidsOf(uplinks.Choose(kStart + kUplinkPatience, ranked, {"n1"})) == Uids{"n0", "n1", "n2"});
  CHECK(UidsOf(uplinks.Choose(kStart + kUplinkPatience, ranked, {"n0", "n1", "n2"})) == Uids{"n0", "n1"});
  CHECK(UidsOf(Uplinks().Choose(kStart, ranked, {"n2", "n3"})) == Uids{"n0", "n1", "n2", "n3"});
}

TEST_CASE("a hub that better ones have replaced is in use for as long as it gets claims") {
  const std::vector<Node> nodes = HubsAndLeaves(3, 0);
  const std::vector<const Node*> ranked = {nodes.data(), &nodes[1], &nodes[2]};
  Uplinks uplinks;
  uplinks.Choose(kStart, ranked, {"n2"});
  for (int second = 10; second < 30; ++second) {
    const Instant now = kStart + Duration::Seconds(second);
    CHECK(UidsOf(uplinks.Choose(now, ranked, {"n0", "n1", "n2"})) == Uids{"n0", "n1"});
    CHECK(uplinks.InUse("n2") == (now < kStart + Duration::Seconds(20) + kUplinkLingers));
    uplinks.OnClaims(now, second <= 20 ? "n2" : "n0");
  }
  CHECK(uplinks.InUse("n1"));
}

TEST_CASE("a leaf that loses its last working hub dials the next ones at once") {
  const std::vector<Node> nodes = HubsAndLeaves(5, 0);
  const std::vector<const Node*> ranked = {&nodes[0], &nodes[1], &nodes[2], &nodes[3], &nodes[4]};
  const Duration step = Duration::Millis(100);
  Uplinks uplinks;
  CHECK(UidsOf(uplinks.Choose(kStart, ranked, {"n0", "n1"})) == Uids{"n0", "n1"});
  CHECK(UidsOf(uplinks.Choose(kStart + step, ranked, {"n1"})) == Uids{"n0", "n1"});
  CHECK(UidsOf(uplinks.Choose(kStart + step * 2, ranked, {})) == Uids{"n0", "n1", "n2", "n3"});
  CHECK(UidsOf(uplinks.Choose(kStart + step * 3, ranked, {})) == Uids{"n0", "n1", "n2", "n3"});
}

TEST_CASE("a leaf that joined and lost all hubs before it had policy becomes a hub if it can read another leaf") {
  std::vector<Node> nodes = HubsAndLeaves(0, 2);
  nodes[0].fixed = true;
  CHECK(!Role().ShouldChange(kStart, nodes[1], nodes, false));
  nodes[1].empty = true;
  CHECK(Role().ShouldChange(kStart, nodes[1], nodes, false));
  SECTION("not beside a hub") {
    AddNodes(nodes, 1, false);
  }
  SECTION("not alone") {
    nodes[0].suspect = true;
  }
  SECTION("not under cluster.hub = never") {
    nodes[1].fixed = true;
  }
  CHECK(!Role().ShouldChange(kStart, nodes[1], nodes, false));
}

}  // namespace aurora::hubs
