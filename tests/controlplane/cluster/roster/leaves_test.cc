// Leaves in the roster of a hub, and hubs in that of a leaf.
#include "tests/controlplane/cluster/roster/roster_rig.h"
#include "tests/support/test.h"

namespace aurora::roster {
namespace {

void AddHubAndLeaves(Rig& rig, uint32_t expect, const std::string& cluster) {
  rig.Add("hub", expect, cluster).config.leaves_max = 1;
  for (const char* id : {"leaf", "other"}) {
    rig.Add(id, expect).info.leaf_timeout = Duration::Seconds(30);
  }
  rig.StartAll();
}

}  // namespace

TEST_CASE("a leaf joins through its hub, and neither counts, stores nor dials the other") {
  Rig rig;
  AddHubAndLeaves(rig, 0, "c");
  rig.Link("hub", "leaf");
  CHECK(rig.nodes["leaf"].core->cluster_id() == "c");
  CHECK(rig.View("hub").leaves.size() == 1);
  CHECK(rig.View("hub").node_count == 1);
  for (const char* id : {"hub", "leaf"}) {
    CHECK(rig.nodes[id].core->Targets().empty());
    CHECK(rig.nodes[id].roster.peers.empty());
  }
  CHECK(rig.Link("hub", "other").first.reason == Refuse::kFull);
  CHECK(rig.Link("leaf", "other").first.reason == Refuse::kNotLinked);
  rig.Unlink("hub", "leaf");
  CHECK(rig.nodes["hub"].core->tracked() == 0);
  CHECK(rig.nodes["leaf"].core->tracked() == 0);
}

TEST_CASE("a leaf does not bootstrap a cluster, alone or with a hub") {
  Rig rig;
  AddHubAndLeaves(rig, 2, "");
  rig.Add("alone", 1).info.leaf_timeout = Duration::Seconds(30);
  rig.Start("alone");
  rig.Link("hub", "leaf");
  rig.Run(Duration::Seconds(120));
  for (const auto& [id, node] : rig.nodes) {
    CHECK(node.core->cluster_id().empty());
  }
}

TEST_CASE("a hub that steps down is no member any more, but a stranger with its node id removes nobody") {
  Rig rig;
  rig.Add("a", 0, "c");
  rig.Add("b", 0, "c");
  rig.StartAll();
  rig.Link("a", "b");
  rig.Unlink("a", "b");
  GossipNews news;
  news.node_id = "b";
  news.state = GossipState::kAlive;
  news.leaf = true;
  news.uid = "a stranger";
  RigNode& a = rig.nodes["a"];
  a.core->OnGossip(rig.now, rig.wall_ms, news, a.out);
  CHECK(rig.Lists("a", "b"));
  news.uid = "uid-b";
  a.core->OnGossip(rig.now, rig.wall_ms, news, a.out);
  CHECK(!rig.Lists("a", "b"));
}

TEST_CASE("roster and heartbeat are no larger after a thousand nodes have come and gone than after a hundred") {
  for (const bool leaves : {true, false}) {
    Rig rig;
    rig.Add("hub", 0, "c").config.leaves_max = 1;
    rig.Start("hub");
    const RigNode& hub = rig.nodes["hub"];
    const auto sizes = [&hub] {
      const PeerHeartbeat heartbeat = hub.core->Heartbeat();
      return std::vector{hub.core->tracked(), hub.roster.peers.size(), heartbeat.roster.size(),
                         heartbeat.removed.size()};
    };
    std::vector<size_t> most_in_hundred(4);
    for (int i = 1; i <= 1000; ++i) {
      const std::string id = "n" + std::to_string(i);
      rig.Add(id).info.leaf_timeout = leaves ? Duration::Seconds(30) : Duration();
      rig.Start(id);
      REQUIRE(rig.Link("hub", id).first.ok());
      rig.Unlink("hub", id, i % 2 == 0);
      rig.nodes.erase(id);
      rig.Gossip("hub", id, i % 2 == 0 ? GossipState::kLeft : GossipState::kFailed);
      rig.Run(Duration::Seconds(10));
      if (i <= 100) {
        std::ranges::transform(sizes(), most_in_hundred, most_in_hundred.begin(), std::ranges::max);
      }
    }
    CHECK(std::ranges::equal(sizes(), most_in_hundred, std::less_equal()));
  }
}

}  // namespace aurora::roster
