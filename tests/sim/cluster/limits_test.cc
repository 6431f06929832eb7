// The nodes with which a data plane shares its limits, and the frames between them: docs/internals/hubs.md#limits.
#include <set>

#include "absl/strings/str_join.h"
#include "shared/base/node_number.h"
#include "tests/sim/cluster/scenario.h"

namespace aurora::clustersim {
namespace {

class SharedLimits : public Scenario {
 protected:
  static const v1::LimitsMembers& Told(const Machine& at) { return at.data_plane()->limits_members(); }

  uint64_t NumberOf(const Machine& machine) {
    if (machine.control_plane() != nullptr) {
      numbers_[machine.name()] = NodeNumber(machine.control_plane()->uid());
    }
    return numbers_[machine.name()];
  }

  // Returns the sorted members of the node's data plane, such as "n2:LINKED n3:DOWN".
  std::string Members(const Machine& at) {
    std::set<std::string> members;
    for (const Machine* const machine : world.machines()) {
      const auto member = std::ranges::find(Told(at).members(), NumberOf(*machine), &v1::LimitsMember::node);
      if (member != Told(at).members().end()) {
        members.insert(machine->name() + ":" + v1::LimitsMember::State_Name(member->state()));
      }
    }
    return absl::StrJoin(members, " ");
  }

  void AwaitMembers(const Machine& at, Duration limit, const std::string& members) {
    if (!world.RunUntil(limit, [&] { return Members(at) == members; })) {
      world.Fail("expected that " + at.name() + " shares its limits with " + members + ", not " + Members(at));
    }
  }

  // Sends a frame from a data plane, and returns the nodes that receive it as it was sent.
  std::string Receivers(const Machine& from, uint64_t to, bool claims) {
    v1::LimitsNote note;
    v1::LimitsEnvelope& envelope = claims ? *note.mutable_claims() : *note.mutable_envelope();
    envelope.set_node(to);
    envelope.set_frame("frame");
    from.InDataPlane([&] { from.data_plane()->SendLimits(note); });
    world.RunFor(Ms(200));

    envelope.set_node(NumberOf(from));
    std::vector<std::string> receivers;
    for (const Machine* const machine : world.machines()) {
      for (const v1::LimitsNote& received : machine->data_plane()->TakeLimits()) {
        receivers.push_back(received.SerializeAsString() == note.SerializeAsString() ? machine->name() : "?");
      }
    }
    return absl::StrJoin(receivers, " ");
  }

 private:
  std::map<std::string, uint64_t> numbers_;  // They are remembered for nodes that are down.
};

}  // namespace

TEST_CASE_METHOD(SharedLimits, "a hub shares its limits with the other hubs, and knows their state", "[limits]") {
  Form({{}, {}, {}, {{"CLUSTER_ROLE", "witness"}}, kLeaf});
  CHECK(Members(node(1)) == "n2:LINKED n3:LINKED");
  CHECK_FALSE((Told(node(1)).joining() || Told(node(1)).leaf() || Told(node(1)).stepping_down()));
  CHECK(Told(node(1)).live_nodes() == 4);
  CHECK(Told(node(1)).live_leaves() == 1);

  node(3).Kill(Programs::kDataPlane);
  AwaitMembers(node(1), Seconds(2), "n2:LINKED n3:DOWN");
  node(3).Start();
  AwaitMembers(node(1), Ms(300), "n2:LINKED n3:LINKED");

  // A new stream has a new number, because the frames on the former one may be lost.
  const auto link = [&] {
    return std::ranges::find(Told(node(1)).members(), NumberOf(node(3)), &v1::LimitsMember::node)->link();
  };
  const uint64_t first_link = link();
  node(3).Kill();
  AwaitMembers(node(1), Ms(100), "n2:LINKED n3:AWAY");
  AwaitMembers(node(1), Seconds(30), "n2:LINKED n3:FAILED");
  node(3).Start();
  AwaitMembers(node(1), Seconds(10), "n2:LINKED n3:LINKED");
  CHECK(link() != first_link);

  ShutDown(node(2));
  AwaitMembers(node(1), Seconds(1), "n3:LINKED");
}

TEST_CASE_METHOD(SharedLimits, "a node without a cluster does not count alone", "[limits]") {
  world.Add("n1", {{"CLUSTER_SEED_NODES", "n1:7946"}, {"CLUSTER_BOOTSTRAP_EXPECT", "2"}}).Start();
  world.RunFor(Seconds(3));
  CHECK(Told(node(1)).joining());
  CHECK(Told(node(1)).live_leaves() == 1);  // Leaves that it does not see yet may have the only totals.

  Join("n2", {{"CLUSTER_SEED_NODES", "n1:7946"}, {"CLUSTER_BOOTSTRAP_EXPECT", "2"}});
  CHECK_FALSE(Told(node(1)).joining());
  CHECK(Told(node(1)).live_leaves() == 0);
}

TEST_CASE_METHOD(SharedLimits, "a leaf claims at hubs that serve, and at a draining one only without them",
                 "[limits]") {
  world.Set({{"AURORA_SERVER_DRAIN_GRACE", "10s"}});
  Form(2);
  Machine& leaf = Join("leaf", kLeaf);
  CHECK(Members(leaf) == "n1:LINKED n2:LINKED");
  CHECK((Told(leaf).leaf() && Told(leaf).joining()));
  CHECK(Told(leaf).live_nodes() == 3);

  node(1).Stop(Programs::kDataPlane);
  AwaitMembers(leaf, Seconds(2), "n1:AWAY n2:LINKED");
  node(2).Kill(Programs::kDataPlane);
  AwaitMembers(leaf, Seconds(2), "n1:LINKED");
  node(1).Kill();
  AwaitMembers(leaf, Ms(100), "");
}

TEST_CASE_METHOD(SharedLimits, "a leaf moves to the third hub when its own two lose their data planes", "[limits]") {
  Form({{}, {}, {}, kLeaf});
  world.RunFor(Seconds(5));
  REQUIRE(Told(node(4)).members_size() == 2);
  const std::string before = Members(node(4));
  std::string third;
  for (Machine* const hub : {&node(1), &node(2), &node(3)}) {
    if (before.find(hub->name()) == std::string::npos) {
      third = hub->name();
    } else {
      hub->Kill(Programs::kDataPlane);
    }
  }
  AwaitMembers(node(4), Seconds(8), third + ":LINKED");
}

TEST_CASE_METHOD(SharedLimits, "the survivors of most nodes soon stop counting them", "[limits]") {
  Form({{}, {}, {}, kLeaf, kLeaf});
  Members(node(1));
  SECTION("a hub survives") {
    for (size_t number = 2; number <= 5; ++number) {
      node(number).Kill();
    }
    AwaitMembers(node(1), Seconds(20), "n2:FAILED n3:FAILED");
  }
  SECTION("a leaf survives") {
    for (size_t number = 1; number <= 4; ++number) {
      node(number).Kill();
    }
    world.Within(Seconds(20), "n5 counts only itself", [&] { return Told(node(5)).live_nodes() == 1; });
  }
}

TEST_CASE_METHOD(SharedLimits, "frames about limits reach the data plane that they name", "[limits]") {
  Form(2);
  Join("n3", kLeaf);
  Join("n4", kLeaf);

  CHECK(Receivers(node(1), NumberOf(node(2)), /*claims=*/false) == "n2");
  CHECK(Receivers(node(1), /*to=*/0, /*claims=*/false) == "n3 n4");
  CHECK(Receivers(node(3), NumberOf(node(2)), /*claims=*/true) == "n2");
  CHECK(Receivers(node(2), NumberOf(node(3)), /*claims=*/true) == "n3");
  CHECK(Receivers(node(2), /*to=*/0, /*claims=*/true) == "");
}

}  // namespace aurora::clustersim
