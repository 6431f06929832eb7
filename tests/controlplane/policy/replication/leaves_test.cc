// Replication between hubs and their leaves.
#include "tests/controlplane/policy/replication/rig.h"
#include "tests/support/test.h"

namespace aurora::replication::testing {
namespace {

constexpr int kLeaf = 2;
constexpr Duration kMoment = Duration::Seconds(1);

// Nodes 0 and 1 are hubs, and the leaf knows hub 1. Nothing is linked.
void MakeHubsAndLeaf(Rig& rig) {
  for (int i = 0; i < 3; ++i) {
    rig.Start(i, false, false);
    rig.node(i).leaf = i == kLeaf;
    rig.core(i).SetLeaf(i == kLeaf);
    const std::vector<Member> members = {{Uid(1), "n1"}, i == kLeaf ? Member{Uid(2), "n2"} : Member{Uid(0), "n0"}};
    rig.Do(i, [&](Outbox& out) { rig.core(i).SetMembers(rig.now(), members, {}, out); });
  }
}

}  // namespace

TEST_CASE("a leaf gets the rows of all hubs, is a member of none, and is reported by its own hub") {
  Rig rig(3);
  MakeHubsAndLeaf(rig);
  rig.Link(0, 1);
  rig.Link(1, kLeaf);
  rig.Run(kMoment);
  rig.node(kLeaf).auto_apply = false;
  rig.Write(0, "key", "1");
  rig.Run(kMoment);
  Waiter waiter;
  CHECK(rig.Report(0, "key", waiter).enforced.size() == 2);
  CHECK(rig.core(0).Members().size() == 2);
  CHECK(rig.core(1).Members().size() == 2);
  const auto of_leaves = [&] { return rig.core(1).ReportLeaves({"Alias", "key"}, rig.node(1).head, false); };
  CHECK(of_leaves().pending.size() == 1);
  rig.Apply(kLeaf);
  rig.Run(kMoment);
  CHECK(of_leaves().enforced.size() == 1);
}

TEST_CASE("a leaf that may not outlast its hubs admits nothing before it has read a hub that has caught up") {
  Rig rig(3);
  MakeHubsAndLeaf(rig);
  rig.Run(Duration::Seconds(60));
  rig.Link(1, kLeaf);
  rig.Run(kMoment);
  CHECK(rig.core(1).admission() == Admission::kStale);
  CHECK(rig.core(kLeaf).admission() == Admission::kWaiting);
  rig.Link(0, 1);
  rig.Run(kMoment);
  CHECK(rig.core(kLeaf).may_admit());
}

TEST_CASE("a leaf does not keep its hub fresh, and a hub with old policy does not keep its leaf fresh") {
  Rig rig(3);
  MakeHubsAndLeaf(rig);
  rig.Link(0, 1);
  rig.Link(1, kLeaf);
  rig.Run(kMoment);
  rig.Cut(0, 1);
  rig.core(1).SetFitForLeaves(false);
  const Instant cut = rig.now();
  rig.Run(Duration::Seconds(60));
  CHECK(rig.core(1).last_synced(rig.now()).value() <= cut);
  CHECK(rig.core(kLeaf).last_synced(rig.now()).value() <= cut);
}

TEST_CASE("hubs with empty disks have caught up only when they have read a leaf") {
  Rig rig(3);
  rig.Write(kLeaf, "key", "1");
  MakeHubsAndLeaf(rig);
  rig.core(0).SetHasLeaves(true);
  rig.core(1).SetHasLeaves(true);
  rig.Link(0, 1);
  rig.Run(kMoment);
  CHECK(!rig.core(0).caught_up());
  rig.Link(1, kLeaf);
  rig.Run(kMoment);
  CHECK(rig.core(0).caught_up());
  CHECK(rig.node(0).rows.contains("key"));
}

TEST_CASE("a leaf that outlasts its hubs serves the policy on its disk, if it ever had one") {
  for (const bool has_policy : {false, true}) {
    for (const bool beside_waiting_hub : {false, true}) {
      Rig rig(3);
      rig.node(kLeaf).has_policy = has_policy;
      MakeHubsAndLeaf(rig);
      rig.core(kLeaf).SetLeaf(true, true);
      if (beside_waiting_hub) {
        rig.Link(1, kLeaf);
      }
      rig.Run(Duration::Seconds(4));
      CHECK(!rig.core(kLeaf).may_admit());
      rig.Run(Duration::Seconds(2));
      CHECK(rig.core(kLeaf).may_admit() == has_policy);
    }
  }
}

TEST_CASE("empty hubs that have not heard of the leaves do not vouch for each other") {
  Rig rig(3);
  rig.Write(kLeaf, "key", "1");
  rig.node(0).has_policy = rig.node(1).has_policy = false;
  MakeHubsAndLeaf(rig);
  rig.Link(0, 1);
  rig.Run(Duration::Seconds(60));
  CHECK(!rig.core(0).may_admit());
  rig.Link(1, kLeaf);
  rig.Run(kMoment);
  CHECK(rig.core(0).may_admit());
  CHECK(rig.node(0).rows.contains("key"));
}

TEST_CASE("a hub that waits for a lost hub catches up with a leaf that had caught up") {
  Rig rig(3);
  MakeHubsAndLeaf(rig);
  rig.Link(0, 1);
  rig.Link(1, kLeaf);
  rig.Run(kMoment);
  rig.Cut(0, 1);
  rig.Cut(1, kLeaf);
  rig.Start(1, false, false);
  rig.Do(1, [&](Outbox& out) { rig.core(1).SetMembers(rig.now(), {{Uid(0), "n0"}}, {}, out); });
  rig.Link(1, kLeaf);
  rig.Run(Duration::Seconds(4));
  CHECK(!rig.core(1).caught_up());
  rig.Run(Duration::Seconds(2));
  CHECK(rig.core(1).caught_up());
}

TEST_CASE("two hubs that restart without the third serve the policy of both") {
  Rig rig(3);
  rig.Write(1, "key", "1");
  rig.Start(0);
  rig.Start(1);
  rig.Link(0, 1);
  rig.Run(Duration::Seconds(6));
  CHECK(rig.core(0).admission() == Admission::kStale);
  CHECK(rig.node(0).rows.contains("key"));
}

TEST_CASE("an empty leaf does not vouch for an empty hub") {
  Rig rig(3);
  rig.node(0).has_policy = rig.node(1).has_policy = rig.node(kLeaf).has_policy = false;
  MakeHubsAndLeaf(rig);
  rig.Link(0, 1);
  rig.Link(1, kLeaf);
  rig.Run(Duration::Seconds(60));
  CHECK(!rig.core(1).may_admit());
  CHECK(!rig.core(kLeaf).may_admit());
}

}  // namespace aurora::replication::testing
