// What the status tells an operator about the election and about zones.
#include "controlplane/cluster/report/advice.h"

#include <algorithm>
#include <string>
#include <vector>

#include "tests/support/test.h"

namespace aurora::cluster {
namespace {

using Texts = std::vector<std::string>;

constexpr const char* kAllowStandIn =
    "to serve without a majority, set CLUSTER_WITHOUT_QUORUM=serve on every node (both sides of a partition can then "
    "call providers)";
constexpr const char* kAwaitMembers =
    "CLUSTER_WITHOUT_QUORUM=serve has no effect until all members are known to have it; see `status` on the other hubs";

// A healthy cluster in the exclusive mode, as n1 sees it. Node nI has the uid uI, and is alone in zone zI.
struct Voters {
  explicit Voters(int count = 3) {
    facts.node_id = "n1";
    facts.region = "east";
    facts.exclusive = true;
    facts.promise = Duration::Seconds(1);
    facts.view.begun = true;
    facts.view.leader = "u1";
    facts.view.config.id = {.term = 4, .version = 2};
    for (int i = 0; i < count; ++i) {
      const roster::NodeView& added = AddMember();
      facts.view.config.slots.push_back({.node_id = added.node_id, .uid = added.uid});
      facts.reached[added.uid] = {added.node_id};
    }
  }

  roster::NodeView& AddMember() {
    const std::string number = std::to_string(++facts.members.node_count);
    roster::NodeView& added = facts.members.nodes.emplace_back();
    added.node_id = "n" + number;
    added.uid = "u" + number;
    added.region = "east";
    added.zone = "z" + number;
    added.data_plane = "up";
    return added;
  }

  void LoseLeader() {
    facts.view.leader.clear();
    facts.view.leaderless = Duration::Millis(2001);
  }

  roster::NodeView& node(size_t number) { return facts.members.nodes.at(number - 1); }
  Texts Reasons() const { return faults::TextsOf(FailoverReasons(facts)); }
  Texts Warnings() const { return ZoneWarnings(facts, facts.members); }
  std::string State() const { return ClusterState(facts, "other"); }

  AdviceFacts facts;
};

TEST_CASE_METHOD(Voters, "a healthy cluster needs no advice, also while a slot is vacant") {
  facts.view.config.slots.push_back({.node_id = "n4", .uid = ""});
  CHECK(Reasons().empty());
  CHECK(Warnings().empty());
  CHECK(State() == "other");
}

TEST_CASE_METHOD(Voters, "only a hub of an exclusive cluster reports on the election, but any node on a stand-in") {
  LoseLeader();
  facts.view.drained = true;

  SECTION("every node serves") {
    facts.exclusive = false;
  }
  SECTION("this is a leaf") {
    facts.leaf = true;
  }
  SECTION("this node has not joined") {
    facts.view.begun = false;
  }
  CHECK(Reasons().empty());
  CHECK(State() == "other");
  facts.stand_in.serving.node_id = "n2";
  CHECK(Reasons() == Texts{"n2 serves as a stand-in, because this node knows no leader"});
}

TEST_CASE_METHOD(Voters, "a leader counts as missing after two promises, unless a node stands in") {
  facts.view.leaderless = Duration::Seconds(9);
  CHECK(State() == "other");
  LoseLeader();
  facts.view.leaderless = Duration::Seconds(2);
  CHECK(State() == "other");
  CHECK(Reasons().empty());

  LoseLeader();
  CHECK(State() == "no_leader");
  facts.reached.erase("u3");
  CHECK(State() == "no_leader");
  facts.reached.erase("u2");
  CHECK(State() == "partitioned");
  facts.stand_in.serving.node_id = "n1";
  CHECK(State() == "other");
}

TEST_CASE_METHOD(Voters, "nobody is served without a leader, unless a node stands in") {
  CHECK_FALSE(ServiceStop(facts, facts.members).has_value());
  LoseLeader();
  CHECK(ServiceStop(facts, facts.members).value_or(faults::Fault()).code == faults::Code::kNobodyServed);
  facts.stand_in.serving.node_id = "n1";
  CHECK_FALSE(ServiceStop(facts, facts.members).has_value());
}

TEST_CASE_METHOD(Voters, "nobody is served if every member reports that its data plane is down") {
  facts.exclusive = false;
  for (roster::NodeView& each : facts.members.nodes) {
    each.had_data_plane = true;
    each.data_plane = "down";
  }
  CHECK(ServiceStop(facts, facts.members).has_value());

  SECTION("one runs") {
    node(2).data_plane = "up";
  }
  SECTION("one may run without its control plane") {
    node(2).status = roster::Status::kFailed;
  }
  CHECK_FALSE(ServiceStop(facts, facts.members).has_value());
}

TEST_CASE_METHOD(Voters, "a missing voter that is no longer a member comes with its repair") {
  facts.reached.erase("u3");
  SECTION("it has left") {
    node(3).status = roster::Status::kLeft;
  }
  SECTION("it was removed") {
    facts.members.nodes.pop_back();
  }
  CHECK(Reasons() == Texts{"voter n3 is not connected: one more failure loses quorum; it is no longer a member, so "
                           "start a node with the id n3, or a new one in its region"});
}

TEST_CASE_METHOD(Voters, "a vacant vote that leaves an even number names its repair once its node is gone") {
  facts.view.config.slots.back().uid.clear();
  facts.reached.erase("u3");
  CHECK(Reasons().empty());
  facts.members.nodes.pop_back();
  CHECK(Reasons() == Texts{"the vote of n3 is vacant; it is no longer a member, so start a node with the id n3, or a "
                           "new one in its region"});
}

TEST_CASE_METHOD(Voters, "a ready node that has known no voters for long says when to recover") {
  facts.view.config = {};
  node(1).self = true;
  LoseLeader();
  const auto advises = [this] {
    return std::ranges::any_of(Reasons(),
                               [](const std::string& text) { return text.starts_with("if no member knows"); });
  };
  CHECK_FALSE(advises());
  facts.view.leaderless = Duration::Seconds(30);
  CHECK(advises());
  node(1).unready = true;
  CHECK_FALSE(advises());
}

TEST_CASE("each missing voter is named with the failures that the quorum can still take") {
  Voters five(5);
  five.facts.reached.erase("u5");
  CHECK(five.Reasons() == Texts{"voter n5 is not connected: 1 more can fail without losing quorum"});
  five.facts.reached.erase("u4");
  CHECK(five.Reasons() == Texts{"voter n4 is not connected: one more failure loses quorum",
                                "voter n5 is not connected: one more failure loses quorum"});
  five.facts.reached.erase("u3");
  CHECK(five.Reasons() == Texts{"this node reaches 2 of 5 voters (config 4.2) and 3 are needed for a leader"});
}

TEST_CASE("the warning of the election is shown unless the status knows better") {
  struct Row {
    int voters;
    bool has_leader;
    bool stand_in_allowed;
    bool shown;
  };
  const std::vector<Row> rows = {{0, false, true, true}, {1, true, false, true}, {1, true, true, false},
                                 {2, true, true, true},  {3, true, false, true}, {3, false, false, false}};

  for (const Row& row : rows) {
    CAPTURE(&row - rows.data());
    Voters cluster(row.voters);
    cluster.facts.view.warning = "warning";
    cluster.facts.view.leader = row.has_leader ? "u1" : "";
    cluster.facts.stand_in.allowed = row.stand_in_allowed;
    CHECK(cluster.Reasons() == (row.shown ? Texts{"warning"} : Texts()));
  }
}

TEST_CASE_METHOD(Voters, "without a leader the absence of each voter is explained once") {
  LoseLeader();
  facts.stand_in.allowed = true;
  facts.view.config.slots.push_back({.node_id = "n4", .uid = ""});
  facts.reached.erase("u3");
  CHECK(Reasons() == Texts{"voter n3 is not connected"});

  SECTION("it has failed or left") {
    node(3).status = GENERATE(roster::Status::kFailed, roster::Status::kLeft);
    CHECK(Reasons() == Texts{"voter n3 in region east is down or cut off; start it again or repair the network"});
  }
  SECTION("it has another uid") {
    node(3).uid = "new";
    CHECK(Reasons() == Texts{"voter n3 has lost its disk, and its vote with it"});
  }
  SECTION("its uid is unknown, or it has another id") {
    (GENERATE(true, false) ? node(3).uid : node(3).node_id).clear();
    CHECK(Reasons() == Texts{"voter n3 is not connected"});
  }
  SECTION("it is a guest") {
    node(3).guest = true;
    CHECK(Reasons() == Texts{"voter n3 is no longer a member"});
  }
  SECTION("it was removed") {
    facts.members.nodes.pop_back();
    CHECK(Reasons() == Texts{"voter n3 is no longer a member"});
  }
}

TEST_CASE_METHOD(Voters, "a voter cannot lead if its data plane is down or unready, or if it is drained") {
  LoseLeader();
  facts.stand_in.allowed = true;
  node(1).data_plane = "down";
  node(2).unready = true;
  CHECK(Reasons().empty());
  node(3).drained = true;
  CHECK(Reasons() == Texts{"no voter can lead: each is a witness, is drained, or has no ready data plane"});
}

TEST_CASE_METHOD(Voters, "without a leader the status says how to allow a stand-in") {
  LoseLeader();
  CHECK(Reasons() == Texts{kAllowStandIn});
  facts.reached.erase("u3");
  CHECK(Reasons().back() == std::string(kAllowStandIn) + "; a node that is gone needs `aurora-ctl nodes remove`");

  facts.allows_stand_in = true;
  CHECK(Reasons().back() == kAwaitMembers);
  facts.stand_in.forbidden_by = "n3";
  CHECK(Reasons().back() ==
        "CLUSTER_WITHOUT_QUORUM=serve has no effect, because n3 lacks it: set it there, or run `aurora-ctl nodes "
        "remove n3` if that node is gone");
}

TEST_CASE_METHOD(Voters, "bad disks and a drain are reported with their remedies") {
  facts.disk_problem = "slow";
  facts.reached["u2"].disk_problem = std::string(roster::kTextMax + 1, 'x');
  facts.view.drained = true;
  CHECK(Reasons() == Texts{"slow: this node does not vote or campaign; repair its disk",
                           "voter n2: " + std::string(roster::kTextMax, 'x') + "; repair its disk",
                           "this node is drained: it cannot become the leader until `nodes undrain n1`"});
}

TEST_CASE_METHOD(Voters, "a zone with most of the voters is a risk, unless a node would stand in") {
  node(2).zone = "z1";
  node(3).region = "west";
  CHECK(QuorumRisks(facts) == Texts{"losing zone east/z1 would stop the cluster: most of its 3 voters are in it (n1, "
                                    "n2); run nodes or witnesses in three zones; " +
                                    std::string(kAllowStandIn)});
  CHECK(Warnings() == QuorumRisks(facts));

  SECTION("a stand-in is allowed") {
    facts.stand_in.allowed = true;
  }
  SECTION("every node serves") {
    facts.exclusive = false;
  }
  SECTION("this is a leaf") {
    facts.leaf = true;
  }
  CHECK(QuorumRisks(facts).empty());
}

TEST_CASE_METHOD(Voters, "a region with most of the voters is a risk only if the cluster has another") {
  node(3).region = "";
  CHECK(QuorumRisks(facts).empty());

  node(3).region = "west";
  AddMember();
  CHECK(QuorumRisks(facts) == Texts{"losing region east would stop the cluster: most of its 3 voters are in it (n1, "
                                    "n2); run nodes or witnesses in three regions; " +
                                    std::string(kAllowStandIn)});
}

TEST_CASE("the only vote is a risk in a cluster of two") {
  Voters cluster(1);
  CHECK(QuorumRisks(cluster.facts).empty());
  cluster.AddMember();
  CHECK(QuorumRisks(cluster.facts) ==
        Texts{"losing n1 would stop the cluster: it has the only vote; " + std::string(kAllowStandIn)});
  cluster.AddMember();
  CHECK(QuorumRisks(cluster.facts).empty());
  CHECK(QuorumRisks(Voters(2).facts).empty());
}

TEST_CASE_METHOD(Voters, "a setting for stand-ins that has no effect is reported once") {
  facts.allows_stand_in = true;
  CHECK(Warnings() == Texts{kAwaitMembers});

  SECTION("a risk includes that advice") {
    node(2).zone = "z1";
    CHECK(Warnings() == QuorumRisks(facts));
  }
  SECTION("it has an effect") {
    facts.stand_in.allowed = true;
    CHECK(Warnings().empty());
  }
  SECTION("this node has not joined") {
    facts.view.begun = false;
    CHECK(Warnings().empty());
  }
}

TEST_CASE_METHOD(Voters, "a zone with all serving nodes is a risk in every mode") {
  facts.exclusive = false;
  node(2).zone = "z1";
  CHECK(Warnings().empty());

  SECTION("the third node has failed or left") {
    node(3).status = GENERATE(roster::Status::kFailed, roster::Status::kLeft);
  }
  SECTION("it is a witness") {
    node(3).role = "witness";
  }
  SECTION("it is a guest") {
    node(3).guest = true;
  }
  CHECK(Warnings() ==
        Texts{"losing zone east/z1 would stop the cluster: all 2 serving nodes are in it; run one in another zone"});

  // A zone that has the votes too is named once.
  facts.exclusive = true;
  CHECK(Warnings() == QuorumRisks(facts));
}

TEST_CASE("nodes share no zone if they name none, are in different regions, or are alone") {
  Voters cluster(2);
  cluster.facts.exclusive = false;
  cluster.node(2).zone = "z1";
  REQUIRE(cluster.Warnings().size() == 1);

  SECTION("they name none") {
    cluster.node(1).zone = cluster.node(2).zone = "";
  }
  SECTION("the regions differ") {
    cluster.node(2).region = "west";
  }
  SECTION("one is left") {
    cluster.facts.members.nodes.pop_back();
  }
  CHECK(cluster.Warnings().empty());
}

}  // namespace
}  // namespace aurora::cluster
