#include "controlplane/cluster/roster/rivals.h"

#include "tests/support/test.h"

namespace aurora::roster {
namespace {

using Step = YieldDecision::Step;

const Instant kClaimedAt = Instant() + Duration::Seconds(100);
const Instant kSettledAt = kClaimedAt + kClaimSettles;

Rivals ClaimedBy(const std::string& cluster_id, Claim claim = {.proven = true}) {
  Rivals rivals;
  rivals.OnClaim(kClaimedAt, {"n3", cluster_id, "10.0.0.3:7946", "10.0.0.3:7947"}, claim);
  return rivals;
}

OwnCluster UnusedCluster(const std::string& cluster_id = "new") {
  return {.cluster_id = cluster_id, .unused = true};
}

}  // namespace

TEST_CASE("an unused cluster of one node yields once a proven claim has settled") {
  const Rivals rivals = ClaimedBy("old");
  CHECK(rivals.Decide(kClaimedAt, UnusedCluster()).step == Step::kStay);

  const YieldDecision decision = rivals.Decide(kSettledAt, UnusedCluster());
  CHECK(decision.step == Step::kYield);
  CHECK(decision.rival.cluster_id == "old");
  CHECK(decision.rival.gossip_addr == "10.0.0.3:7946");
}

TEST_CASE("a cluster stays if it is used, or without a proof, or if it is not remembered") {
  CHECK(ClaimedBy("old").Decide(kSettledAt, {.cluster_id = "new", .unused = false}).step == Step::kStay);
  CHECK(ClaimedBy("old", {.proven = false}).Decide(kSettledAt, UnusedCluster()).step == Step::kStay);

  Rivals rivals;
  rivals.OnSeen(kClaimedAt, {"n3", "old"});
  CHECK(rivals.Decide(kSettledAt, UnusedCluster()).step == Step::kStay);
  CHECK(rivals.Diagnose(UnusedCluster()).reasons.empty());
  CHECK(rivals.Warnings(UnusedCluster()).size() == 1);
}

TEST_CASE("gossip neither prolongs a claim nor transfers it to another cluster") {
  Rivals prolonged = ClaimedBy("old");
  const Instant later = kSettledAt + kRivalMemory;
  prolonged.OnSeen(later, {"n3", "old"});
  prolonged.Tick(later);
  CHECK(prolonged.Decide(later, UnusedCluster()).step == Step::kStay);

  Rivals transferred = ClaimedBy("old");
  transferred.OnSeen(kClaimedAt, {"n3", "third"});
  CHECK(transferred.Decide(kSettledAt, UnusedCluster()).step == Step::kStay);
}

TEST_CASE("a cluster yields only when every hub agrees, or is in another cluster already") {
  Rivals rivals = ClaimedBy("old");
  const auto step_with = [&rivals](const OwnMember& member) {
    OwnCluster own = UnusedCluster();
    own.members["n2"] = member;
    return rivals.Decide(kSettledAt, own).step;
  };

  CHECK(step_with({.must_agree = true, .connected = true}) == Step::kAgree);
  CHECK(step_with({.must_agree = true, .connected = true, .agrees_to = "third"}) == Step::kAgree);
  CHECK(step_with({.must_agree = true, .connected = true, .agrees_to = "old"}) == Step::kYield);
  CHECK(step_with({.must_agree = false}) == Step::kYield);
  CHECK(step_with({.must_agree = true, .connected = false}) == Step::kAgree);

  rivals.OnSeen(kClaimedAt, {"n2"});
  CHECK(step_with({.must_agree = true, .connected = false}) == Step::kYield);
}

TEST_CASE("of two clusters that remember each other, one yields unless both are used") {
  const auto yields = [](const std::string& id, bool unused, const std::string& other, bool other_unused) {
    const OwnCluster own{id, unused, {{"n3", {.must_agree = true}}}};
    return ClaimedBy(other, {.proven = true, .unused = other_unused}).Decide(kSettledAt, own).step == Step::kYield;
  };

  for (const bool a_unused : {false, true}) {
    for (const bool b_unused : {false, true}) {
      CHECK(yields("a", a_unused, "b", b_unused) == (a_unused && !b_unused));
      CHECK(yields("b", b_unused, "a", a_unused) == b_unused);
    }
  }
}

TEST_CASE("a cluster yields to an unused one that it does not remember, whatever their ids are") {
  for (const char* own : {"a", "c"}) {
    CHECK(ClaimedBy("b", {.proven = true, .unused = true}).Decide(kSettledAt, UnusedCluster(own)).step == Step::kYield);
  }
}

TEST_CASE("of several rivals a used one is chosen") {
  Rivals rivals = ClaimedBy("z");
  rivals.OnClaim(kClaimedAt, {"n2", "a"}, {.proven = true, .unused = true});
  CHECK(rivals.Decide(kSettledAt, UnusedCluster()).rival.cluster_id == "z");
}

TEST_CASE("a member in another cluster is claimed at its new address and reported, until it joins") {
  Rivals rivals;
  for (const char* node_id : {"lost", "connected", "stranger"}) {
    rivals.OnSeen(kClaimedAt, {node_id, "new", "10.0.0.9:7946", "10.0.0.9:7947"});
  }
  const OwnCluster own{.cluster_id = "old", .members = {{"lost", {}}, {"connected", {.connected = true}}}};
  CHECK(rivals.NodesToClaim(own) == std::vector<DialTarget>{{"lost", "", "10.0.0.9:7947"}});
  CHECK(rivals.Diagnose(own).explained == std::vector<std::string>{"lost"});

  rivals.OnJoined("lost");
  CHECK(rivals.NodesToClaim(own).empty());
  CHECK(rivals.Diagnose(own).reasons.empty());
}

TEST_CASE("a node that has missed the switch advises wiping its own cluster") {
  Rivals rivals;
  rivals.OnSeen(kClaimedAt, {"n1", "old"});
  const Diagnosis diagnosis = rivals.Diagnose({.cluster_id = "new", .unused = true, .members = {{"n1", {}}}});
  REQUIRE(diagnosis.reasons.size() == 1);
  CHECK(diagnosis.reasons.front().text.find("stop all nodes of this unused cluster") != std::string::npos);
}

TEST_CASE("a large rival does not displace its own claim") {
  Rivals rivals = ClaimedBy("old");
  for (size_t i = 0; i < 2 * kTrackedMax; ++i) {
    rivals.OnSeen(kSettledAt, {"leaf" + std::to_string(i), "old"});
  }
  CHECK(rivals.Decide(kSettledAt, UnusedCluster()).step == Step::kYield);
}

}  // namespace aurora::roster
