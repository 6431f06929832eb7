// Whether a node may leave the load balancer: substitutes, cordons and long drains.
#include <vector>

#include "tests/controlplane/cluster/traffic/facts.h"
#include "tests/support/test.h"

namespace aurora::cluster::traffic {
namespace {

using readiness::CordonScope;

Rotation RotationIn(const Facts& facts) {
  return Decide(facts).rotation.value();
}

// Returns "open", "ok", or the message for the operator.
std::string CordonResultIn(const Facts& facts) {
  const std::optional<absl::Status> result = RotationIn(facts).cordon_result;
  if (!result.has_value()) {
    return "open";
  }
  return result->ok() ? "ok" : std::string(result->message());
}

TEST_CASE_METHOD(Pair, "a node that is not ready neither replaces this one nor allows a long drain") {
  CHECK(RotationIn(facts).substitute == Substitute::kOwnRegion);
  CHECK(RotationIn(facts).others_serve);

  SECTION("it is unready") {
    other().node.unready = true;
  }
  SECTION("it is suspect") {
    other().node.status = roster::Status::kSuspect;
  }
  SECTION("its stream has ended") {
    other().linked = false;
  }
  CHECK(RotationIn(facts).substitute == Substitute::kNone);
  CHECK_FALSE(RotationIn(facts).others_serve);
}

TEST_CASE_METHOD(Pair, "a sick or cordoned node does not replace this one, but allows a long drain") {
  SECTION("it has lost a provider, even if this node has too") {
    other().lost_provider = own().lost_provider = own().has_problem = true;
  }
  SECTION("it has a problem") {
    other().has_problem = true;
  }
  SECTION("it is cordoned") {
    other().node.cordoned = true;
  }
  CHECK(RotationIn(facts).substitute == Substitute::kNone);
  CHECK(RotationIn(facts).others_serve);
}

TEST_CASE_METHOD(Pair, "a problem that this node has too does not prevent its maintenance") {
  own().has_problem = other().has_problem = true;
  CHECK(RotationIn(facts).substitute == Substitute::kOwnRegion);
}

TEST_CASE_METHOD(Pair, "the closest substitute is named") {
  other().node.region = "west";
  CHECK(RotationIn(facts).substitute == Substitute::kOtherRegion);
  AddHub(kB);
  CHECK(RotationIn(facts).substitute == Substitute::kOwnRegion);
}

TEST_CASE_METHOD(Pair, "a healthy leaf of another hub is a substitute without a stream") {
  other().node.unready = true;
  Member& leaf = facts.leaves->emplace_back(HealthyMember(kB));
  leaf.node.role = "leaf";
  leaf.linked = false;
  CHECK(RotationIn(facts).substitute == Substitute::kOwnRegion);

  leaf.has_problem = true;
  CHECK(RotationIn(facts).substitute == Substitute::kNone);
  own().has_problem = true;
  CHECK(RotationIn(facts).substitute == Substitute::kOwnRegion);
}

TEST_CASE_METHOD(Pair, "a leaf learns of substitutes from its live hubs") {
  facts.self.leaf = true;
  other().node.unready = true;
  other().ready_nodes = {{.node_id = "b", .region = "east"}};
  CHECK(RotationIn(facts).substitute == Substitute::kOwnRegion);
  CHECK(RotationIn(facts).others_serve);

  SECTION("the hub's stream has ended") {
    other().linked = false;
  }
  SECTION("the hub is suspect") {
    other().node.status = roster::Status::kSuspect;
  }
  SECTION("a hub ignores the samples of its peers") {
    facts.self.leaf = false;
  }
  CHECK(RotationIn(facts).substitute == Substitute::kNone);
  CHECK_FALSE(RotationIn(facts).others_serve);
}

TEST_CASE_METHOD(Pair, "the sample for leaves has two healthy nodes of a region, which may include this one") {
  using Sample = std::vector<roster::ReadyNode>;
  AddHub(kB);
  CHECK(RotationIn(facts).ready_sample == Sample{{"a", "east"}, {"b", "east"}});

  other().lost_provider = true;
  facts.roster->back().node.cordoned = true;
  CHECK(RotationIn(facts).ready_sample == Sample{{"self", "east"}, {"b", "east", /*cordoned=*/true}});
}

TEST_CASE_METHOD(Pair, "in the exclusive mode others serve only if another node leads") {
  facts.self.exclusive = true;
  CHECK_FALSE(RotationIn(facts).others_serve);
  facts.election.leader_id = "self";
  CHECK_FALSE(RotationIn(facts).others_serve);
  facts.election.leader_id = "a";
  CHECK(RotationIn(facts).others_serve);
  other().node.unready = true;
  CHECK_FALSE(RotationIn(facts).others_serve);
}

TEST_CASE("a cordon needs a substitute within its scope") {
  CHECK(CheckCordon("n1", Substitute::kOwnRegion, CordonScope::kRegion).ok());
  CHECK(CheckCordon("n1", Substitute::kOwnRegion, CordonScope::kAnyRegion).ok());
  CHECK(CheckCordon("n1", Substitute::kOtherRegion, CordonScope::kAnyRegion).ok());
  CHECK(CheckCordon("n1", Substitute::kOtherRegion, CordonScope::kRegion) ==
        absl::FailedPreconditionError("n1 cannot be cordoned: no other node of its region can take its traffic; if its "
                                      "load balancer spans regions, pass --any-region (any_region)"));
  for (const CordonScope scope : {CordonScope::kRegion, CordonScope::kAnyRegion}) {
    CHECK(CheckCordon("n1", Substitute::kNone, scope) ==
          absl::FailedPreconditionError("n1 cannot be cordoned: no other node is ready, healthy and uncordoned"));
  }
}

TEST_CASE_METHOD(Pair, "a cordon is in effect once it is announced, and only while it has a substitute") {
  CHECK_FALSE(RotationIn(facts).cordon_in_effect);
  facts.cordon = {.scope = CordonScope::kRegion, .since_announced = Duration::Micros(-1), .shown = true};
  CHECK_FALSE(RotationIn(facts).cordon_in_effect);
  CHECK(CordonResultIn(facts) == "open");

  facts.cordon.since_announced = Duration();
  CHECK(RotationIn(facts).cordon_in_effect);
  other().node.region = "west";
  CHECK_FALSE(RotationIn(facts).cordon_in_effect);
  facts.cordon.scope = CordonScope::kAnyRegion;
  CHECK(RotationIn(facts).cordon_in_effect);
}

TEST_CASE_METHOD(Pair, "the operator of a cordon waits until the data plane shows it, but at most two seconds") {
  facts.cordon = {.scope = CordonScope::kRegion, .since_announced = Duration::Millis(1999)};
  CHECK(CordonResultIn(facts) == "open");

  SECTION("it is shown") {
    facts.cordon.shown = true;
    CHECK(CordonResultIn(facts) == "ok");
    facts.cordon.since_announced = Duration::Seconds(5);
    CHECK(CordonResultIn(facts) == "ok");
  }
  SECTION("it is ignored") {
    facts.cordon.since_announced = Duration::Seconds(2);
    CHECK(CordonResultIn(facts) == "the data plane of self ignores the cordon: it hangs");
  }
  SECTION("the substitute was cordoned at the same time") {
    other().node.cordoned = true;
    facts.cordon.shown = GENERATE(false, true);
    CHECK(CordonResultIn(facts).starts_with("self cannot be cordoned: no other node is ready"));
  }
}

}  // namespace
}  // namespace aurora::cluster::traffic
