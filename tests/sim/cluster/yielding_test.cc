// Two clusters and cloned disks: docs/internals/founding.md#two-clusters and #causes.
#include <filesystem>

#include "tests/sim/cluster/scenario.h"

namespace aurora::clustersim {
namespace {

using Catch::Contains;

class TwoClusters : public Scenario {
 protected:
  // Turns all machines off. The given ones then lose their disks, and bootstrap a second cluster with n1 as its seed.
  void BootstrapAgain(const Machines& group) {
    first_id = node(1).ClusterId();
    for (Machine* const machine : world.machines()) {
      machine->PowerOff();
    }
    for (Machine* const machine : group) {
      machine->LoseDisk();
      machine->Set("CLUSTER_SEED_NODES", "n1:7946");
      machine->Set("CLUSTER_BOOTSTRAP_EXPECT", "1");
      machine->Start();
      world.Within(Seconds(20), machine->name() + " is ready", [&] { return machine->IsReady(); });
    }
    world.RunFor(Seconds(2));
    REQUIRE(node(1).ClusterId() != first_id);
  }

  void AwaitOneCluster() {
    const auto is_back = [this](const Machine* one) {
      return !one->Runs(Programs::kControlPlane) || (one->ClusterId() == first_id && one->Accepts("first-key"));
    };
    world.Within(Seconds(45), "all nodes serve the first cluster's key",
                 [&] { return std::ranges::all_of(world.machines(), is_back); });
  }

  void ExpectToStay(const Machine& machine) {
    const std::string id = machine.ClusterId();
    world.Throughout(Seconds(10), machine.name() + " stays", [&] { return machine.ClusterId() == id; });
    CHECK_FALSE(HasEvent("this cluster is unused, and yields"));
  }

  std::string first_id;
};

}  // namespace

TEST_CASE_METHOD(TwoClusters, "an empty seed that started first yields to the cluster that remembers it",
                 "[yielding]") {
  Form(2);
  BootstrapAgain({&node(1)});
  const std::string former = node(1).config().storage.state_dir + "/former-" + node(1).control_plane()->uid();
  node(2).Start();

  AwaitOneCluster();
  AwaitHealthy(Seconds(15));
  world.RunFor(Seconds(2));
  CHECK(HasEvent("this cluster is unused, and yields to cluster " + first_id));
  CHECK(HasEvent("this node has left an unused cluster for cluster " + first_id));
  CHECK(std::filesystem::exists(former + "/aurora.db"));
  CHECK_FALSE(std::filesystem::exists(node(1).config().storage.state_dir + "/joining"));
  CHECK(Warnings(node(2)) == "");
}

TEST_CASE_METHOD(TwoClusters, "a second cluster that was used stays, and the printed repair works", "[yielding]") {
  Form(2);
  BootstrapAgain({&node(1)});
  REQUIRE(admin.CreateKey(node(1), "precious").ok());
  node(2).Start();

  AwaitReason(node(1), Seconds(20), "may have been used, so it does not yield");
  AwaitReason(node(2), Seconds(5), "another cluster runs on n1, which this one remembers");
  ExpectToStay(node(1));
  CHECK_THAT(Reasons(node(2)), !Contains("n1 is suspect") && !Contains("n1 has failed"));

  node(1).LoseDisk();
  node(1).Start();
  AwaitOneCluster();
  AwaitHealthy(Seconds(15));
}

TEST_CASE_METHOD(TwoClusters, "all hubs of an unused cluster yield, and their leaf follows", "[yielding]") {
  Form(3);
  Machine& leaf = world.Add("leaf", kLeaf);
  SECTION("the hubs have their former addresses") {}
  SECTION("a hub that had left has a new address") {
    ShutDown(node(2));
    node(2).ChangeAddress();
  }
  BootstrapAgain({&node(1), &node(2), &leaf});
  node(3).Start();

  AwaitOneCluster();
  AwaitHealthy();
}

TEST_CASE_METHOD(TwoClusters, "an empty hub yields to its surviving leaf", "[yielding]") {
  Form(1);
  Machine& leaf = Join("leaf", kLeaf);
  BootstrapAgain({&node(1)});
  leaf.Start();
  AwaitOneCluster();
}

TEST_CASE_METHOD(TwoClusters, "a hub that is not remembered keeps its cluster from yielding until it leaves",
                 "[yielding]") {
  Form(2);
  Machine& stranger = world.Add("stranger");
  BootstrapAgain({&node(1), &stranger});
  node(2).Start();
  AwaitReason(node(1), Seconds(20), "yields if all its hubs are up and remembered");
  ExpectToStay(node(1));

  ShutDown(stranger);
  AwaitOneCluster();
}

TEST_CASE_METHOD(TwoClusters, "a hub that is down keeps its cluster from yielding, but a leaf does not", "[yielding]") {
  Form(2);
  Machine& hub = world.Add("hub");
  Machine& leaf = world.Add("leaf", kLeaf);
  BootstrapAgain({&node(1), &hub, &leaf});
  hub.Kill();
  leaf.Kill();
  node(2).Start();
  AwaitReason(node(1), Seconds(20), "remembers this node as a member");
  ExpectToStay(node(1));

  AwaitListed(node(1), hub, "failed");
  REQUIRE(MessageOf(admin.Remove(node(1), "hub")) == "OK");
  world.Within(Seconds(10), "n1 is back", [&] { return node(1).ClusterId() == first_id; });
}

TEST_CASE_METHOD(TwoClusters, "a cluster is used if one of its members says so", "[yielding]") {
  Form(2);
  Machine& other = world.Add("other");
  BootstrapAgain({&node(1), &other});

  // A node that lacks the mark may have served requests.
  ShutDown(other);
  REQUIRE(std::filesystem::remove(other.config().storage.state_dir + "/unused"));
  other.Start();
  AwaitListed(node(1), other, "alive");
  world.RunFor(Seconds(2));
  ShutDown(other);
  SECTION("n1 keeps running") {}
  SECTION("n1 restarts") {
    Restart(node(1));
  }

  node(2).Start();
  AwaitReason(node(1), Seconds(20), "may have been used, so it does not yield");
  ExpectToStay(node(1));
}

TEST_CASE_METHOD(TwoClusters, "a cluster does not yield to one with other secrets", "[yielding]") {
  Form(2);
  SECTION("it has another secret") {
    node(1).Set("AURORA_ENCRYPTION_KEY", std::string(42, 'B') + "A=");
    BootstrapAgain({&node(1)});
    node(2).Start();
    AwaitWarning(node(1), Seconds(20), "another cluster runs on n2, and clusters never merge");
  }
  SECTION("it has none") {
    node(1).Set("AURORA_ENCRYPTION_KEY", "");
    BootstrapAgain({&node(1)});
    node(2).Start();
    AwaitReason(node(1), Seconds(20), "does not yield without a shared secret");
  }
  AwaitReason(node(2), Seconds(20), "another cluster runs on n1");
  ExpectToStay(node(1));
}

TEST_CASE_METHOD(TwoClusters, "a node that has yielded joins no other cluster than the one that claimed it",
                 "[yielding]") {
  Form(2);
  BootstrapAgain({&node(1)});
  node(2).Start();
  world.Within(Seconds(20), "n1 has decided", [&] { return HasEvent("this cluster is unused, and yields"); });
  node(2).PowerOff();

  AwaitReason(node(1), Seconds(15), "has yielded to cluster");
  world.Throughout(Seconds(12), "n1 waits", [&] { return node(1).ClusterId().empty() && !node(1).IsReady(); });

  // Only n1 can bring the two together, because n2 has no seed but itself and n1 has moved.
  node(1).ChangeAddress();
  node(1).Start();
  node(2).Set("CLUSTER_SEED_NODES", "n2:7946");
  node(2).Start();
  AwaitOneCluster();
}

TEST_CASE_METHOD(TwoClusters, "of two unused clusters that remember each other, the lower id wins", "[yielding]") {
  world.Set({{"CLUSTER_SEED_NODES", "n1:7946,n2:7946"}, {"CLUSTER_BOOTSTRAP_EXPECT", "2"}});
  const Machines pair = {&world.Add("n1"), &world.Add("n2")};
  Machine& backup = world.Add("backup");
  const auto bootstrap = [&] {
    for (Machine* const machine : pair) {
      machine->LoseDisk();
    }
    for (Machine* const machine : pair) {
      machine->Start();
    }
    world.Within(Seconds(20), "both are ready", [&] { return std::ranges::all_of(pair, &Machine::IsReady); });
    world.RunFor(Seconds(2));
    return node(1).ClusterId();
  };
  const std::string one = bootstrap();
  backup.CopyDiskOf(node(1));
  const std::string lower = std::min(one, bootstrap());

  node(1).CopyDiskOf(backup);
  node(1).Start();
  world.Within(Seconds(45), "there is one cluster",
               [&] { return node(1).ClusterId() == lower && node(2).ClusterId() == lower; });
}

SCENARIO_OF_CLUSTER("two clusters that never knew each other only warn", "[yielding]") {
  Form(1);
  Machine& other = Join("other", {{"CLUSTER_SEED_NODES", "other:7946"}});
  const std::string id = other.ClusterId();
  other.Set("CLUSTER_SEED_NODES", "n1:7946");
  Restart(other);

  AwaitWarning(node(1), Seconds(10), "another cluster runs on other, and clusters never merge");
  AwaitWarning(other, Seconds(10), "another cluster runs on n1, and clusters never merge");
  world.Throughout(Seconds(10), "it stays", [&] { return other.ClusterId() == id; });
  CHECK(admin.Status(node(1)).state() == "healthy");
  CHECK(admin.Status(node(1)).node_count() == 1);
}

SCENARIO_OF_CLUSTER("every node names a cloned disk until the copy stops", "[clones]") {
  Form(2);
  Machine& clone = world.Add("clone");
  SECTION("the copy has the same node id") {
    clone.Set("CLUSTER_NODE_ID", "n2");
  }
  SECTION("the copy has its own node id") {}
  clone.CopyDiskOf(node(2));
  clone.Start();

  for (const Machine* const machine : world.machines()) {
    AwaitReason(*machine, Seconds(40), "have the same node uid, so one runs on a cloned disk");
  }
  const std::string reasons = Reasons(node(1));
  CHECK_THAT(reasons, Contains(FormatIp(clone.host().ip) + ":7946") && Contains(FormatIp(node(2).host().ip)));
  CHECK(reasons.find("cloned disk") == reasons.rfind("cloned disk"));

  clone.PowerOff();
  world.Within(Seconds(60), "the reason is gone",
               [&] { return Reasons(node(1)).find("cloned disk") == std::string::npos; });
}

SCENARIO_OF_CLUSTER("every hub names a cloned leaf, although only two are connected to it", "[clones]") {
  Form({{}, {}, {}, kLeaf});
  Machine& clone = world.Add("clone", {{"CLUSTER_HUB", "never"}, {"CLUSTER_NODE_ID", "n4"}});
  clone.CopyDiskOf(node(4));
  clone.Start();
  for (size_t hub = 1; hub <= 3; ++hub) {
    AwaitReason(node(hub), Seconds(40), "one runs on a cloned disk");
  }
}

}  // namespace aurora::clustersim
