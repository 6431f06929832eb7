// Nodes that have left with their disks: docs/internals/founding.md#former-members.
#include "absl/strings/str_join.h"
#include "tests/sim/cluster/scenario.h"

namespace aurora::clustersim {
namespace {

using Catch::Contains;

class Former : public Scenario {
 protected:
  // Returns the nodes that a revocation mentions. It must succeed under --strict.
  std::string MentionedAt(const Machine& hub) {
    const std::string key = "key-" + std::to_string(++keys_);
    REQUIRE(admin.CreateKey(hub, key).ok());
    const absl::StatusOr<v1::Propagation> result = admin.Revoke(hub, key);
    REQUIRE(Operator::IsStrictSuccess(result));
    return absl::StrJoin(result->left().node_ids(), " ");
  }

 private:
  int keys_ = 0;
};

}  // namespace

TEST_CASE_METHOD(Former, "a revocation mentions the nodes that have left until they return or are removed",
                 "[former]") {
  Form({{}, {}, {}, kLeaf});
  CHECK(MentionedAt(node(1)) == "");
  ShutDown(node(3));
  ShutDown(node(4));
  CHECK(MentionedAt(node(1)) == "n3 n4");

  node(4).Start();
  AwaitListed(node(2), node(4), "alive");
  CHECK(MentionedAt(node(2)) == "n3");

  REQUIRE(MessageOf(admin.Remove(node(1), "n3")) == "OK");
  CHECK(MentionedAt(node(1)) == "");
  CHECK(MentionedAt(node(2)) == "");
}

TEST_CASE_METHOD(Former, "hubs that have restarted or joined since also mention a node that has left", "[former]") {
  Form(2);
  ShutDown(Join("n3", kLeaf));
  world.RunFor(Seconds(2));
  Restart(node(1));
  Restart(node(2));
  Machine& newcomer = Join("newcomer", {{"CLUSTER_HUB", "always"}});
  AwaitHealthy();
  CHECK(MentionedAt(node(1)) == "n3");
  CHECK(MentionedAt(newcomer) == "n3");

  REQUIRE(MessageOf(admin.Remove(newcomer, "n3")) == "OK");
  CHECK_THAT(MessageOf(admin.Remove(newcomer, "n3")), Contains("not found"));
  world.RunFor(Seconds(2));
  CHECK(MentionedAt(node(2)) == "");
}

TEST_CASE_METHOD(Former, "a revocation fails for a node that failed long ago, until that is removed", "[former]") {
  SECTION("it is a hub") {
    Form(3);
  }
  SECTION("it is a leaf") {
    Form(2);
    Join("n3", kLeaf);
    world.RunFor(Seconds(2));
  }
  node(3).PowerOff();
  AwaitListed(node(1), node(3), "failed", Seconds(90));
  world.RunFor(Seconds(2));

  // The member list forgets a node after a day, but not in the first ten minutes of a start.
  for (Machine* const hub : {&node(1), &node(2)}) {
    hub->SetClockError(Seconds(int64_t{100} * 86400));
  }
  for (Machine* const hub : {&node(1), &node(2)}) {
    Restart(*hub);
  }
  world.RunFor(Seconds(700));
  Machine& newcomer = world.Add("newcomer", {{"CLUSTER_HUB", "always"}, {"CLUSTER_BOOTSTRAP_EXPECT", "0"}});
  newcomer.SetClockError(Seconds(int64_t{100} * 86400));
  newcomer.Start();
  world.Within(Seconds(30), "the newcomer is ready", [&] { return newcomer.IsReady(); });
  for (const Machine* const hub : {&node(1), &newcomer}) {
    const v1::Propagation report = admin.Revoke(*hub, "first-key").value();
    INFO(hub->name() << ": " << report.ShortDebugString());
    CHECK(absl::StrJoin(report.gone(), " ") == "n3");
  }

  REQUIRE(MessageOf(admin.Remove(node(1), "n3")) == "OK");
  world.RunFor(Seconds(2));
  CHECK(MentionedAt(node(2)) == "");
  CHECK(MentionedAt(newcomer) == "");
}

TEST_CASE_METHOD(Former, "a node that returns behind a firewall serves, and degrades the status", "[former]") {
  SECTION("it is a hub") {
    Form(2);
  }
  SECTION("it is a leaf") {
    Form(1);
    Join("n2", kLeaf);
    world.RunFor(Seconds(2));
  }
  ShutDown(node(2));
  const absl::StatusOr<v1::Propagation> revoked = admin.Revoke(node(1), "first-key");
  REQUIRE(Operator::IsStrictSuccess(revoked));
  CHECK(absl::StrJoin(revoked->left().node_ids(), " ") == "n2");

  world.SetLoss(node(1), node(2), 100);
  node(2).Start();
  AwaitReason(node(1), Seconds(20), "n2 runs at 10.0.0.2 and is heard, but cannot be reached");
  world.Within(Seconds(15), "the cold standby serves", [this] { return node(2).Accepts("first-key"); });

  world.RepairNetwork();
  AwaitHealthy();
  world.Within(Seconds(10), "n2 has the revocation", [this] { return !node(2).Accepts("first-key"); });
}

TEST_CASE_METHOD(Former, "a node that was removed while it runs degrades the status", "[former]") {
  Form(3);
  world.SetLoss(node(1), node(3), 100);
  world.SetLoss(node(2), node(3), 100);
  AwaitListed(node(1), node(3), "failed", Seconds(90));
  world.Within(Seconds(120), "n3 can be removed", [this] { return admin.Remove(node(1), "n3").ok(); });

  world.RunFor(Seconds(20));
  CHECK_THAT(Reasons(node(1)), Contains("n3 runs at 10.0.0.3 and is heard"));
}

TEST_CASE_METHOD(Former, "a node that has left and stays off degrades nothing", "[former]") {
  Form({{}, {}, {}, kLeaf});
  ShutDown(node(4));
  AwaitHealthy();
  world.Throughout(Seconds(30), "the cluster is healthy", [this] { return admin.AllHealthy(); });
  CHECK(Warnings(node(1)) == "");
}

}  // namespace aurora::clustersim
