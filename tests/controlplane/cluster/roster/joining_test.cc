// Who is let in without a proof, and how a fresh node becomes a member of the cluster that its bucket names.
#include <algorithm>

#include "controlplane/cluster/roster/versions.h"
#include "tests/controlplane/cluster/roster/roster_rig.h"
#include "tests/support/test.h"

namespace aurora::roster {
namespace {

PeerHello Unproven(const Rig& rig, const std::string& id, const std::string& cluster = "c1") {
  PeerHello hello;
  hello.node = Rig::Info(id);
  hello.cluster_id = cluster;
  hello.wall_ms = rig.wall_ms;
  hello.proven = false;
  hello.unproven = id + " shares no secret with a";
  return hello;
}

// Node a of cluster c1, with b in its stored membership.
RigNode& Member(Rig& rig) {
  RigNode& a = rig.Add("a", 0, "c1");
  a.config.leaves_max = 1;
  KnownPeer b;
  b.node = Rig::Info("b");
  b.last_seen_ms = rig.wall_ms;
  a.roster.peers.push_back(b);
  rig.Start("a");
  return a;
}

Admission Ask(Rig& rig, const PeerHello& hello) {
  RigNode& a = rig.nodes["a"];
  Admission answer = a.core->OnHello(rig.now, rig.wall_ms, hello, a.out);
  rig.Pump();
  return answer;
}

RigNode& StartAwaiting(Rig& rig, const std::string& id, const std::string& cluster) {
  RigNode& node = rig.Add(id, /*expect=*/1);
  node.config.awaited_cluster = cluster;
  node.config.has_yielded = false;
  rig.Start(id);
  return node;
}

void ContinueAwaited(Rig& rig, RigNode& node) {
  node.core->ContinueAwaitedCluster(rig.now, rig.wall_ms, node.out);
  rig.Pump();
}

}  // namespace

TEST_CASE("only a release before the previous one is too old") {
  for (const std::string_view version : {"0.1.0", "0.2.0+f879983", "0.5.0", "0.5.99"}) {
    CHECK(IsTooOld(version));
  }
  for (const std::string_view version : {"0.6.0", "0.6.1", "0.7.0-rc1", "0.10.0", "1.0", "", "0", "0.", "main"}) {
    CHECK_FALSE(IsTooOld(version));
  }
}

TEST_CASE("a hub or a leaf that is too old is rejected with the steps of the upgrade, even if it is a member") {
  Rig rig;
  Member(rig);
  PeerHello hello = {.node = Rig::Info("b"), .cluster_id = "c1", .dialled_node_id = GENERATE("", "a"), .unproven = ""};
  hello.node.leaf_timeout = Duration::Seconds(GENERATE(0, 30));
  hello.node.version = "0.5.0";
  const Admission answer = Ask(rig, hello);
  CHECK(answer.reason == Refuse::kProtocolVersion);
  CHECK_THAT(answer.message, Catch::StartsWith("b (0.5.0) is older than 0.6.0") &&
                                 Catch::EndsWith("stop all nodes, upgrade them, and start them"));

  hello.node.version = "0.6.0";
  CHECK(Ask(rig, hello).ok());
}

TEST_CASE("a new node that is too old is not counted") {
  Rig rig;
  Member(rig);
  const int before = rig.View("a").node_count;
  rig.Gossip("a", "x", GossipState::kAlive);
  PeerHello hello = Unproven(rig, "x", "");
  hello.node.version = "0.5.0";
  CHECK(Ask(rig, hello).reason == Refuse::kProtocolVersion);
  CHECK(rig.View("a").node_count == before);
}

TEST_CASE("a stranger without a proof is refused, told once, and neither counted nor dialled") {
  Rig rig;
  RigNode& a = Member(rig);
  rig.Gossip("a", "x", GossipState::kAlive);
  const int before = rig.View("a").node_count;
  for (int i = 0; i < 3; ++i) {
    const Admission answer = Ask(rig, Unproven(rig, "x", ""));
    CHECK(answer.reason == Refuse::kUnproven);
    CHECK(answer.message == "x shares no secret with a");
  }
  CHECK(rig.Count("a", Event::Kind::kUnproven) == 1);
  rig.Gossip("a", "x", GossipState::kAlive);
  CHECK(rig.View("a").node_count == before - 1);
  for (const DialTarget& target : a.core->Targets()) {
    CHECK(target.node_id != "x");
  }
}

TEST_CASE("a node that is rejected before gossip reports it is not counted either") {
  Rig rig;
  RigNode& a = Member(rig);
  const int before = rig.View("a").node_count;
  CHECK(Ask(rig, Unproven(rig, "x", "")).reason == Refuse::kUnproven);
  rig.Gossip("a", "x", GossipState::kAlive);
  CHECK(rig.View("a").node_count == before);
  for (const DialTarget& target : a.core->Targets()) {
    CHECK(target.node_id != "x");
  }
}

TEST_CASE("a node without a cluster that rejects a member is not counted, but is still dialled") {
  Rig rig;
  RigNode& a = Member(rig);
  const int before = rig.View("a").node_count;
  const auto dialled = [&a] {
    return std::ranges::any_of(a.core->Targets(), [](const DialTarget& target) { return target.node_id == "x"; });
  };
  rig.Gossip("a", "x", GossipState::kAlive);
  a.core->OnRefused(rig.now, {Refuse::kUnproven, "x", "uid-x", "x:7947", "no shared secret"}, a.out);
  CHECK(rig.View("a").node_count == before);
  rig.Gossip("a", "x", GossipState::kAlive);
  CHECK(rig.View("a").node_count == before);
  CHECK(dialled());
  CHECK(Ask(rig, Unproven(rig, "x", "")).reason == Refuse::kUnproven);
  CHECK(!dialled());
}

TEST_CASE("without secrets in the cluster nobody has to prove anything") {
  Rig rig;
  Member(rig);
  PeerHello hello = Unproven(rig, "x", "");
  hello.unproven.clear();
  CHECK(Ask(rig, hello).ok());
}

TEST_CASE("a member cannot be replaced by a node that only knows its ids, even if it was connected without a proof") {
  Rig rig;
  RigNode& a = Member(rig);
  if (GENERATE(false, true)) {
    PeerHello admitted = Unproven(rig, "b");
    admitted.unproven.clear();
    a.core->OnLinkUp(rig.now, rig.wall_ms, admitted, a.out);
    a.core->OnLinkClosed(rig.now, rig.wall_ms, admitted.node.uid, false, a.out);
  }
  CHECK(Ask(rig, Unproven(rig, "b")).reason == Refuse::kUnproven);
}

TEST_CASE("another uid under a member's id is a stranger") {
  Rig rig;
  Member(rig);
  PeerHello other = Unproven(rig, "b");
  other.node.uid = "uid-other";
  CHECK(Ask(rig, other).reason == Refuse::kUnproven);
}

TEST_CASE("a fresh node that a cluster refuses waits and says why, and founds none of its own") {
  Rig rig;
  RigNode& x = rig.Add("x");
  rig.Start("x");
  x.core->OnSeed(rig.now, rig.wall_ms, {"x:7946", 1, true}, x.out);
  Refusal refusal;
  refusal.reason = Refuse::kUnproven;
  refusal.node_id = "a";
  refusal.message = "x shares no secret with a";
  GossipNews news;
  news.node_id = "a";
  news.state = GossipState::kAlive;
  news.uid = "uid-a";
  news.cluster_id = "c1";
  x.core->OnGossip(rig.now, rig.wall_ms, news, x.out);
  for (int i = 0; i < 6; ++i) {
    x.core->OnRefused(rig.now, refusal, x.out);
    rig.Run(Duration::Seconds(5));
  }
  const ClusterView view = rig.View("x");
  CHECK(view.cluster_id.empty());
  REQUIRE_FALSE(view.reasons.empty());
  CHECK(view.reasons[0].text.find("x shares no secret with a") != std::string::npos);
  CHECK(rig.Count("x", Event::Kind::kUnproven) == 1);
}

TEST_CASE("a fresh node says why it is refused, whoever noticed it and whichever member gossip shows") {
  Rig rig;
  RigNode& x = rig.Add("x");
  rig.Start("x");
  if (GENERATE(true, false)) {
    Refusal refusal;
    refusal.reason = Refuse::kUnproven;
    refusal.node_id = "b";
    refusal.message = "b shares no secret with a";
    x.core->OnRefused(rig.now, refusal, x.out);
  } else {
    CHECK_FALSE(x.core->OnHello(rig.now, rig.wall_ms, Unproven(rig, "b"), x.out).ok());
  }
  GossipNews news;
  news.node_id = "c";
  news.state = GossipState::kAlive;
  news.uid = "uid-c";
  news.cluster_id = "c1";
  x.core->OnGossip(rig.now, rig.wall_ms, news, x.out);
  rig.Run(Duration::Seconds(30));
  const std::vector<std::string> reasons = faults::TextsOf(rig.View("x").reasons);
  CHECK(std::count(reasons.begin(), reasons.end(), "b shares no secret with a") == 1);
}

TEST_CASE("a node that awaits the cluster of its bucket bootstraps none, and joins no other") {
  Rig rig;
  const RigNode& x = StartAwaiting(rig, "x", "c1");
  rig.Run(Duration::Seconds(60));
  const std::vector<std::string> reasons = faults::TextsOf(rig.View("x").reasons);
  REQUIRE_FALSE(reasons.empty());
  CHECK_THAT(reasons[0], Catch::Contains("waits for cluster c1 of its bucket"));

  rig.Add("a", 0, "c2");
  rig.Start("a");
  CHECK_FALSE(rig.Link("x", "a").first.ok());
  CHECK(x.core->cluster_id().empty());
}

TEST_CASE("a node that continues the awaited cluster stores its id as the only founder, and the others join it") {
  Rig rig;
  RigNode& x = StartAwaiting(rig, "x", "c1");
  const RigNode& y = StartAwaiting(rig, "y", "c1");
  rig.LinkAll();
  ContinueAwaited(rig, x);
  rig.Run(Duration::Seconds(1));

  CHECK(x.founding.cluster_id == "c1");
  REQUIRE(x.founding.founders.size() == 1);
  CHECK(x.founding.founders[0].uid == "uid-x");
  CHECK(y.founding.cluster_id == "c1");
  CHECK(y.founding.founders.empty());
  CHECK(rig.Count("y", Event::Kind::kClusterJoined) == 1);
}

TEST_CASE("a node that has joined a member of the awaited cluster does not continue it as well") {
  Rig rig;
  Member(rig);
  RigNode& x = StartAwaiting(rig, "x", "c1");
  rig.LinkAll();
  ContinueAwaited(rig, x);

  CHECK(x.founding.cluster_id == "c1");
  CHECK(x.founding.founders.empty());
  CHECK(rig.Count("x", Event::Kind::kClusterFounded) == 0);
}

TEST_CASE("a node that has continued a cluster merges with a member that was only cut off") {
  Rig rig;
  Member(rig);
  ContinueAwaited(rig, StartAwaiting(rig, "x", "c1"));
  const auto [of_a, of_x] = rig.Link("a", "x");
  CHECK(of_a.ok());
  CHECK(of_x.ok());
  CHECK(rig.StatusOf("a", "x") == Status::kAlive);
  CHECK(rig.StatusOf("x", "a") == Status::kAlive);
}

}  // namespace aurora::roster
