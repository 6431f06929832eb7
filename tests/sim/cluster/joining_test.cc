// Who may join, and by which secret: docs/internals/founding.md.
#include "tests/sim/cluster/advice.h"
#include "tests/sim/cluster/scenario.h"

namespace aurora::clustersim {
namespace {

using Catch::Contains;

const std::string kOtherSecret = std::string(42, 'B') + "A=";

class Joining : public Scenario {
 protected:
  // Starts a node that lacks the cluster's encryption key, and has n1 as its seed.
  Machine& StartStranger(const std::string& name, Settings settings = {}) {
    settings.insert(
        {{"AURORA_ENCRYPTION_KEY", ""}, {"CLUSTER_SEED_NODES", "n1:7946"}, {"CLUSTER_BOOTSTRAP_EXPECT", "0"}});
    Machine& machine = world.Add(name, std::move(settings));
    machine.Start();
    return machine;
  }

  void ExpectRejected(const Machine& stranger, const std::string& why) {
    AwaitReason(stranger, Seconds(15), why);
    CHECK(stranger.ClusterId() == "");
    CHECK_FALSE(stranger.IsReady());
  }

  void AwaitMember(const Machine& machine) {
    world.Within(Seconds(15), machine.name() + " serves the key", [&] { return machine.Accepts("first-key"); });
  }

  // Returns the ids of the keys by which members know each other.
  std::vector<std::string> MembersKeys(const Machine& at) {
    std::vector<std::string> ids;
    const v1::ListMembersKeysResponse list = admin.MembersKeys(at);
    for (const v1::MembersKeyInfo& key : list.keys()) {
      if (key.state() == "valid") {
        ids.push_back(key.id());
      }
    }
    return ids;
  }
};

}  // namespace

TEST_CASE_METHOD(Joining, "a cluster without a good secret keeps its members, and admits no others", "[joining]") {
  const std::string master_key = GENERATE("", "sk-1234");
  const bool has_own_secret = GENERATE(false, true);
  world.Set({{"AURORA_ENCRYPTION_KEY", ""}, {"AURORA_MASTER_KEY", master_key}});

  // With this setting, the nodes form their cluster as version 0.6.0 did.
  world.Set({{"CLUSTER_ADMIT_UNPROVEN", "true"}});
  Form({{}, {}, {}, kLeaf});
  world.RunFor(Seconds(12));
  for (Machine* const machine : world.machines()) {
    machine->Set("CLUSTER_ADMIT_UNPROVEN", "");
    Restart(*machine);
  }
  AwaitHealthy();
  CHECK(Operator::IsStrictSuccess(admin.CreateKey(node(2), "next-key")));
  CHECK(node(4).Accepts("next-key"));

  const std::string why = master_key.empty() ? "it has no secret" : "its master key is easy to guess";
  const Settings own = {{"AURORA_ENCRYPTION_KEY", has_own_secret ? kOtherSecret : ""}};
  const Machine& late = StartStranger("late", own);
  ExpectRejected(late, "admits no new nodes, because " + why);
  CHECK_THAT(Reasons(late), Contains("openssl rand -hex 32"));
  CHECK(Warnings(node(1)).contains(why) == master_key.empty());
}

TEST_CASE_METHOD(Joining, "a cluster without a secret can get one node by node", "[joining]") {
  world.Set({{"AURORA_ENCRYPTION_KEY", ""}});
  Form({{{"CLUSTER_ADMIT_UNPROVEN", "true"}}, {{"CLUSTER_ADMIT_UNPROVEN", "true"}}});
  world.RunFor(Seconds(10));
  CHECK(admin.AllHealthy());
  CHECK_THAT(Warnings(node(2)), Catch::StartsWith("any host that reaches port 7947 can join this cluster") &&
                                    !Contains("shares no secret"));
  CHECK(MembersKeys(node(1)).empty());

  // The node that gets a secret first admits the other one by its setting, and the members' key then closes that too.
  node(1).Set("AURORA_MASTER_KEY", "the-first-master-key-0f1e2d3c4b5a6978");
  node(2).Set("CLUSTER_ADMIT_UNPROVEN", "");
  Restart(node(2));
  Restart(node(1));
  AwaitWarning(node(1), Seconds(10), "n2 shares no secret with n1");
  world.Within(Seconds(15), "n2 has the members' key", [&] { return !MembersKeys(node(2)).empty(); });
  CHECK(admin.AllHealthy());
  node(1).Set("CLUSTER_ADMIT_UNPROVEN", "");
  Restart(node(1));
  AwaitHealthy();
  ExpectRejected(StartStranger("late", {{"CLUSTER_SEED_NODES", "n2:7946"}}), "shares no secret with");
  CHECK_THAT(Warnings(node(2)), !Contains("admits no new nodes"));
}

TEST_CASE_METHOD(Joining, "each kind of secret admits the nodes that share it, and no others", "[joining]") {
  const std::string variable = GENERATE("AURORA_ENCRYPTION_KEY", "CLUSTER_GOSSIP_KEYS", "AURORA_MASTER_KEY");
  const std::string secret = "q83vEjRWeJCrze8SNFZ4kKvN7xI0VniQq83vEjRWeJA=";
  world.Set({{"AURORA_ENCRYPTION_KEY", ""}});
  world.Set({{variable, secret}});
  Form(2);
  CHECK(Warnings(node(1)) == "");

  // A node without the gossip key does not get as far as a stream.
  const bool is_gossip_key = variable == "CLUSTER_GOSSIP_KEYS";
  Machine& stranger = StartStranger("stranger", {{variable, ""}});
  ExpectRejected(stranger, is_gossip_key ? "drops the exchange" : "stranger shares no secret with n");
  CHECK(admin.Status(node(1)).node_count() == 2);
}

TEST_CASE_METHOD(Joining, "the previous encryption key admits a node", "[joining]") {
  const std::string master_key = "the-first-master-key-0f1e2d3c4b5a6978";
  Form({Settings{{"AURORA_MASTER_KEY", master_key}}});
  AwaitMember(StartStranger("next", {{"AURORA_ENCRYPTION_KEY", kOtherSecret},
                                     {"AURORA_ENCRYPTION_KEY_PREVIOUS", std::string(43, 'A') + "="}}));

  world.RunFor(Seconds(2));
  const auto with_other_keys = [](const Machine& at) {
    std::vector<std::string> ids;
    at.InControlPlane([&] { ids = at.control_plane()->cluster().NodesWithOtherKeys(); });
    return ids;
  };
  CHECK(with_other_keys(node(1)) == std::vector<std::string>{"next"});
  CHECK(with_other_keys(world["next"]).empty());

  // The master key admits a node with any encryption key, but that node cannot read the stored credentials.
  StartStranger("odd", {{"AURORA_ENCRYPTION_KEY", std::string(42, 'C') + "A="}, {"AURORA_MASTER_KEY", master_key}});
  AwaitReason(node(1), Seconds(15), "AURORA_ENCRYPTION_KEY differs on odd");
}

TEST_CASE_METHOD(Joining, "admit_unproven admits a stranger, and warns of both", "[joining]") {
  Form({Settings{{"CLUSTER_ADMIT_UNPROVEN", "true"}}});
  AwaitMember(StartStranger("stranger", {{"CLUSTER_ADMIT_UNPROVEN", "true"}}));
  CHECK_THAT(Warnings(node(1)), Contains("cluster.admit_unproven is set") && Contains("stranger shares no secret"));
}

TEST_CASE_METHOD(Joining, "a new members' key reaches the leaves of other hubs, and is stored", "[joining]") {
  Form({{}, {}, {}, kLeaf});
  world.RunFor(Seconds(12));  // The leaf lets go of the hub that it found first, and the members create their key.
  std::vector<std::string> next;
  for (size_t hub = 1; hub <= 3; ++hub) {
    REQUIRE(MessageOf(admin.RevokeMembersKey(node(hub), MembersKeys(node(hub)).at(0))) == "OK");
    next = MembersKeys(node(hub));
    world.Within(Seconds(1), "the leaf has the next key", [&] { return MembersKeys(node(4)) == next; });
    world.RunFor(Seconds(1));
  }
  CHECK_FALSE(admin.RevokeMembersKey(node(1), "00c0ffee").ok());

  // This hub has only heard of the last revocation.
  for (size_t other = 4; other >= 2; --other) {
    node(other).PowerOff();
  }
  Restart(node(1));
  world.Within(Seconds(5), "n1 has loaded the key", [&] { return MembersKeys(node(1)) == next; });
}

TEST_CASE_METHOD(Joining, "the hub with the lowest id creates the members' key", "[joining]") {
  world.Set({{"CLUSTER_SEED_NODES", "n1:7946,n2:7946"}, {"CLUSTER_BOOTSTRAP_EXPECT", "2"}});
  world.Add("n2").Start();
  world.RunFor(Seconds(5));
  world.Add("n1").Start();
  world.Throughout(Seconds(8), "n2 waits for n1", [&] { return MembersKeys(node(2)).empty(); });
  world.Within(Seconds(3), "n2 has the key", [&] { return MembersKeys(node(2)).size() == 1; });
}

TEST_CASE_METHOD(Joining, "members have one key of their own, so that their secret can change", "[joining]") {
  world.Set({{"AURORA_ENCRYPTION_KEY", ""}, {"AURORA_MASTER_KEY", "the-first-master-key-0f1e2d3c4b5a6978"}});
  Form(2);
  Machine& leaf = Join("a-leaf", kLeaf);  // It has the lowest id, but a leaf does not create the key.
  world.RunFor(Seconds(12));
  const std::vector<std::string> first = MembersKeys(node(1));
  REQUIRE(first.size() == 1);
  CHECK(MembersKeys(leaf) == first);

  // A revocation replaces the key at once.
  REQUIRE(MessageOf(admin.RevokeMembersKey(node(2), first[0])) == "OK");
  const std::vector<std::string> next = MembersKeys(node(2));
  CHECK((next.size() == 1 && next != first));
  world.Within(Seconds(1), "the leaf has the next key", [&] { return MembersKeys(leaf) == next; });

  node(2).Set("AURORA_MASTER_KEY", "the-next-master-key-0f1e2d3c4b5a6978");
  Restart(node(2));
  AwaitHealthy(Seconds(10));
  CHECK(Warnings(node(1)) == "");
}

SCENARIO_OF_CLUSTER("members that have all joined without policy say so, and the advice helps", "[joining]") {
  SECTION("active_active") {}
  SECTION("active_passive") {
    world.Set(kActivePassive);
  }
  Form(2);
  node(1).LoseDisk();
  node(1).Start();
  world.RunUntil(Seconds(10), [&] { return !node(1).ClusterId().empty(); }, Ms(1));
  node(2).LoseDisk();
  node(2).Start();

  AwaitReason(node(1), Seconds(15), "no member has the cluster's policy");
  RecoverByAdvice(world, admin);
}

}  // namespace aurora::clustersim
