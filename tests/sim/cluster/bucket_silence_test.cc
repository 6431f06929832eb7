// Nodes without disks that are killed, cut off or stopped: docs/internals/bucket.md#silent-nodes.
#include "absl/strings/str_join.h"
#include "tests/sim/cluster/bucket_scenario.h"

namespace aurora::clustersim {
namespace {

class Silence : public BucketScenario {
 protected:
  bool IsListed(const Machine& at, const Machine& machine) { return !admin.Node(at, machine.name()).node_id().empty(); }

  void AwaitRemoved(const Machine& at, const Machine& machine) {
    CHECK(world.RunUntil(Seconds(210), [&] { return !IsListed(at, machine); }, Seconds(1)));
    world.RunFor(Seconds(2));  // The other hubs hear of it.
  }

  void KeepListed(const Machine& at, const Machine& machine, Duration time) {
    CHECK_FALSE(world.RunUntil(time, [&] { return !IsListed(at, machine); }, Seconds(1)));
  }

  v1::Propagation RevokeNewKey(const Machine& hub) {
    const std::string key = "key-" + std::to_string(++keys_);
    CHECK(admin.CreateKey(hub, key).ok());
    return diskless.RevokeAndReport(hub, key).value_or(v1::Propagation());
  }

  // Returns the removed nodes that a revocation mentions. It must succeed under --strict.
  std::string MentionedAt(const Machine& hub) {
    const v1::Propagation result = RevokeNewKey(hub);
    CHECK(Operator::IsStrictSuccess(result));
    CHECK_FALSE(result.has_left());
    return absl::StrJoin(result.removed().node_ids(), " ");
  }

  Machines StartLeaves(size_t count) {
    Machines leaves = diskless.StartNodes(count);
    diskless.AwaitReady(leaves, Seconds(30));
    world.RunFor(Seconds(5));
    REQUIRE(std::ranges::all_of(leaves, &Machine::IsLeaf));
    return leaves;
  }

 private:
  int keys_ = 0;
};

}  // namespace

TEST_CASE_METHOD(Silence, "a task that was killed and replaced is removed after two minutes", "[bucket]") {
  const Machines hubs = FormFromBucket(3);
  const bool is_leaf = GENERATE(false, true);
  Machine& killed = is_leaf ? *StartLeaves(1).front() : diskless.AwaitWriter();
  const Machine& survivor = OtherThan({&killed});
  killed.Destroy();
  diskless.AwaitReady(diskless.StartNodes(1), Seconds(30));

  KeepListed(survivor, killed, Seconds(100));
  CHECK_FALSE(Operator::IsStrictSuccess(RevokeNewKey(survivor)));
  AwaitRemoved(survivor, killed);
  AwaitHealthy(Seconds(15));
  CHECK_THAT(Warnings(survivor), !Catch::Contains(killed.name()));
  CHECK(survivor.data_plane()->limits_members().members_size() == 2);
  CHECK(MentionedAt(survivor) == killed.name());

  // Hubs that have never met it mention it too, for a day.
  const Machines before = diskless.Remaining();
  diskless.AwaitReady(diskless.StartNodes(1, {{"CLUSTER_HUB", "always"}}), Seconds(30));
  Machine& later = *world.machines().back();
  diskless.Retire(before);
  AwaitRemoved(later, *before.front());
  world.RunFor(Seconds(30));
  CHECK(MentionedAt(later) == killed.name());
  later.SetClockError(Seconds(86'400));
  world.RunFor(Seconds(2));
  CHECK(MentionedAt(later) == "");
}

TEST_CASE_METHOD(Silence, "a node that is cut off but reaches the bucket stays a member", "[bucket]") {
  FormFromBucket(3);
  const bool is_leaf = GENERATE(false, true);
  Machine& leaf_or_hub = is_leaf ? *StartLeaves(1).front() : OtherThan({&diskless.AwaitWriter()});
  const Machine& writer = diskless.AwaitWriter();
  world.Isolate({&leaf_or_hub});

  KeepListed(writer, leaf_or_hub, Seconds(100));
  CHECK(leaf_or_hub.IsLeaf() == is_leaf);  // The claim has not lapsed.
  KeepListed(writer, leaf_or_hub, Seconds(150));
  CHECK_FALSE(Operator::IsStrictSuccess(RevokeNewKey(writer)));
  CHECK(world.bucket().store().NamesWith("cut-off/").size() == 1);

  world.RepairNetwork();
  AwaitHealthy(Seconds(60));
  world.Within(Seconds(10), "the sign is deleted",
               [&] { return world.bucket().store().NamesWith("cut-off/").empty(); });
}

TEST_CASE_METHOD(Silence, "a removed node that was only cut off keeps serving, joins again and counts once",
                 "[bucket]") {
  FormFromBucket(3);
  const bool is_leaf = GENERATE(false, true);
  Machine& cut_off = is_leaf ? *StartLeaves(1).front() : OtherThan({&diskless.AwaitWriter()});
  const Machine& writer = diskless.AwaitWriter();
  world.Isolate({&cut_off});
  world.bucket().CutOff(cut_off.host());

  AwaitRemoved(writer, cut_off);
  CHECK(diskless.Revoke(writer, "valid"));
  CHECK(MentionedAt(writer) == cut_off.name());
  CHECK(cut_off.TakesTraffic());
  CHECK(IsListed(cut_off, cut_off));

  world.RepairNetwork();
  world.bucket().Repair();
  AwaitListed(writer, cut_off, "alive", Seconds(60));
  world.Within(Seconds(5), "it rejects the revoked key", [&] { return !cut_off.Accepts("valid"); });
  AwaitHealthy();
  CHECK(MentionedAt(writer) == "");
  diskless.AwaitStored(world.machines(), Seconds(15));
}

TEST_CASE_METHOD(Silence, "an outage of the bucket does not count toward the silence", "[bucket]") {
  const Machines hubs = FormFromBucket(3);
  hubs[2]->Destroy();
  world.RunFor(Seconds(60));
  world.bucket().SetFaults({.failing_percent = 100});
  KeepListed(*hubs[0], *hubs[2], Seconds(200));

  world.bucket().Repair();
  KeepListed(*hubs[0], *hubs[2], Seconds(50));
  AwaitRemoved(*hubs[0], *hubs[2]);
}

TEST_CASE_METHOD(Silence, "a leaf becomes a hub as soon as the claim has lapsed", "[bucket]") {
  const Machines hubs = FormFromBucket(3);
  const Machines leaves = StartLeaves(GENERATE(1U, 3U));
  std::ranges::for_each(hubs, &Machine::Destroy);

  world.Within(Seconds(30), "a leaf is a hub", [&] { return !std::ranges::all_of(leaves, &Machine::IsLeaf); });
  diskless.AwaitStored(leaves, Seconds(30));
  AwaitHealthy(Seconds(210));
}

TEST_CASE_METHOD(Silence, "leaves that stop after their hubs were killed lose no spending", "[bucket]") {
  const Machines hubs = FormFromBucket(3);
  const Machines leaves = GENERATE(false, true) ? StartLeaves(3) : diskless.StartNodes(3, kLeaf);
  diskless.AwaitReady(leaves, Seconds(30));
  std::ranges::for_each(hubs, &Machine::Destroy);
  world.RunFor(Seconds(GENERATE(0, 8, 16, 100)));

  diskless.Retire(leaves);
  const Machine& successor = RestoreAfterLoss();
  for (const Machine* const leaf : leaves) {
    CHECK(successor.ledger().Covers(leaf->ledger()));
  }
  CHECK(HasFormedPolicy(successor));
}

TEST_CASE_METHOD(Silence, "another cluster may get the name and the address of a task that has stopped", "[bucket]") {
  const Machines hubs = FormFromBucket(3);
  world.invariants().StopAskingForStatus();  // The first invariant knows only one cluster.
  diskless.invariants().Exempt(*hubs[2]);
  ShutDown(*hubs[2]);
  hubs[2]->LoseDisk();
  hubs[2]->Set("AURORA_STORAGE_BUCKET_URL", "");
  hubs[2]->Set("CLUSTER_SEED_NODES", "n3:7946");
  hubs[2]->Set("CLUSTER_BOOTSTRAP_EXPECT", "1");
  hubs[2]->Start();

  diskless.AwaitReady({hubs[2]}, Seconds(30));
  world.Throughout(Seconds(60), "the other cluster serves", [&] { return hubs[2]->IsReady(); });
  CHECK(hubs[2]->ClusterId() != hubs[0]->ClusterId());
  CHECK(admin.AllHealthy());
  CHECK_THAT(Warnings(*hubs[2]), !Catch::Contains("another"));
}

}  // namespace aurora::clustersim
