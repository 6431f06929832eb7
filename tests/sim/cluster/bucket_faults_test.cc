// A bucket that is slow, fails, loses objects or is rolled back.
#include "absl/strings/str_cat.h"
#include "tests/sim/cluster/bucket_scenario.h"

namespace aurora::clustersim {

SCENARIO_OF_BUCKET("a slow bucket delays the start and the restore, but loses nothing", "[bucket]") {
  world.bucket().SetFaults({.latency = Seconds(2)});
  const Machines nodes = diskless.StartNodes(3);
  diskless.AwaitReady(nodes, Seconds(40));
  CHECK(admin.CreateKey(*nodes[0], "valid").ok());
  diskless.AwaitStored(nodes, Seconds(20));
  world.RunFor(Seconds(30));
  CHECK(diskless.contents().head.claim().term() == 1);

  DestroyAll();
  const Machines successors = diskless.StartNodes(2);
  diskless.AwaitReady(successors, Seconds(60));
  CHECK(successors[1]->Accepts("valid"));
}

SCENARIO_OF_BUCKET("a revocation waits 2 s for a slow bucket, then warns, and still arrives", "[bucket]") {
  const Machines nodes = FormFromBucket(3);
  world.bucket().SetFaults({.latency = Seconds(5)});

  const Instant began = world.now();
  const absl::StatusOr<v1::Propagation> result = admin.Revoke(*nodes[1], "valid");
  REQUIRE(result.ok());
  CHECK(world.now() - began < Ms(2500));
  CHECK(result->has_not_in_bucket());
  CHECK(result->enforced() == 3);
  world.Within(Seconds(20), "the bucket has the revocation",
               [&] { return diskless.contents().revoked.contains("valid"); });
}

SCENARIO_OF_BUCKET("a failing bucket costs a running cluster no request and no write, and catches up", "[bucket]") {
  const Machines nodes = FormFromBucket(3);
  const auto all_serve = [&] { return std::ranges::all_of(nodes, &Machine::TakesTraffic); };
  world.bucket().SetFaults({.failing_percent = 100});
  CHECK(Operator::IsStrictSuccess(admin.CreateKey(*nodes[1], "during")));
  CHECK_FALSE(diskless.Revoke(*nodes[2], "valid"));
  CHECK_FALSE(nodes[0]->Accepts("valid"));
  world.Throughout(Seconds(30), "all nodes take traffic", all_serve);
  CHECK_THAT(Warnings(*nodes[0]), Catch::Contains("cannot use the bucket") && Catch::Contains("503 SlowDown"));

  // A node with state serves regardless.
  Restart(*nodes[0]);
  diskless.AwaitReady(nodes, Seconds(10));

  world.bucket().Repair();
  diskless.AwaitStored(nodes, Seconds(20));
  world.Within(Seconds(10), "the warning has ended",
               [&] { return Warnings(*nodes[1]).find("bucket") == std::string::npos; });
  CHECK(HasEvent("the bucket works again"));
  CHECK(KeysOf(RestoreAfterLoss()) == std::set<std::string>{"during"});
}

SCENARIO_OF_BUCKET("an empty node stays unready while the bucket fails, and names the cause", "[bucket]") {
  FormFromBucket(1);
  DestroyAll();
  const Machine& node = *diskless.StartNodes(1).front();
  world.RunFor(GENERATE(Duration(), Seconds(3)));  // before and after its setup
  world.bucket().SetFaults({.failing_percent = 100});

  KeepUnready(node, Seconds(40));
  CHECK_THAT(node.WhyUnready(), Catch::Contains("bucket: ") && Catch::Contains("503 SlowDown"));
  world.bucket().Repair();
  diskless.AwaitReady(diskless.Remaining(), Seconds(30));
  CHECK(HasFormedPolicy(node));
}

SCENARIO_OF_BUCKET("writes whose responses are lost make no second cluster and lose nothing", "[bucket]") {
  world.bucket().SetFaults({.unanswered_percent = 30});
  const Machines nodes = diskless.StartNodes(3);
  diskless.AwaitReady(nodes, Seconds(40));
  for (size_t number = 0; number < 6; ++number) {
    const std::string key = absl::StrCat("key-", number);
    CHECK(admin.CreateKey(*nodes[number % 3], key).ok());
    if (number % 2 == 1) {
      diskless.Revoke(*nodes[number % 3], key);
    }
    world.RunFor(Seconds(2));
  }
  diskless.AwaitStored(nodes, Seconds(30));
  CHECK_FALSE(HasEvent("use one with conditional writes"));

  world.bucket().Repair();
  CHECK(KeysOf(RestoreAfterLoss()) == std::set<std::string>{"key-0", "key-2", "key-4"});
}

SCENARIO_OF_BUCKET("running hubs repair a bucket that was rolled back, emptied or has lost its head", "[bucket]") {
  const Machines nodes = FormFromBucket(3);
  const Bucket::Objects earlier = world.bucket().store().objects;
  CHECK(admin.CreateKey(*nodes[0], "later").ok());
  CHECK(diskless.Revoke(*nodes[1], "valid"));
  diskless.AwaitStored(nodes, Seconds(10));

  const std::string_view harm = GENERATE("rollback", "emptied", "head");
  CAPTURE(harm);
  if (harm == "head") {
    world.bucket().Delete("head");
  } else {
    world.bucket().RollBack(harm == "rollback" ? earlier : Bucket::Objects());
  }
  REQUIRE_FALSE(diskless.contents().revoked.contains("valid"));

  diskless.AwaitStored(nodes, Seconds(10));
  CHECK(HasEvent("was deleted, damaged or rolled back"));
  CHECK(KeysOf(RestoreAfterLoss()) == std::set<std::string>{"later"});
}

SCENARIO_OF_BUCKET("a deleted part keeps an empty node unready until a running hub has repaired it", "[bucket]") {
  const Machines nodes = FormFromBucket(2);
  Restart(diskless.AwaitWriter());  // The next writer puts all records into parts.
  diskless.AwaitReady(nodes, Seconds(30));
  world.Within(Seconds(30), "the policy has a part",
               [&] { return diskless.contents().head.policy().parts_size() > 0; });
  REQUIRE_FALSE(world.failed());
  const std::string part = diskless.contents().head.policy().parts(0).name();
  world.bucket().Delete(part);

  const Machine& newcomer = *diskless.StartNodes(1).front();
  AwaitUnready(newcomer, Seconds(2), part + " is missing");
  world.Within(Seconds(45), "the bucket is whole", [&] { return diskless.contents().is_whole || newcomer.IsReady(); });
  CHECK(diskless.contents().is_whole);
  diskless.AwaitReady(world.machines(), Seconds(10));
  CHECK(HasFormedPolicy(RestoreAfterLoss()));
}

SCENARIO_OF_BUCKET("a gap that no hub repairs keeps an empty node unready until an operator confirms it", "[bucket]") {
  FormFromBucket(1);
  RestoreAfterLoss();
  world.Within(Seconds(5), "the spending has a part",
               [&] { return diskless.contents().head.spending().parts_size() > 0; });
  REQUIRE_FALSE(world.failed());
  DestroyAll();
  world.RunFor(Seconds(1));
  world.bucket().Delete(diskless.contents().head.spending().parts(0).name());

  Machine& node = *diskless.StartNodes(1).front();
  KeepUnready(node, Seconds(40));
  CHECK_THAT(node.WhyUnready(), Catch::Contains("is missing, so revoked keys could return"));

  Confirm(node);
  diskless.AwaitReady({&node}, Seconds(30));
  CHECK(HasFormedPolicy(node));
  diskless.AwaitStored({&node}, Seconds(10));
}

SCENARIO_OF_BUCKET("an empty node creates no new cluster beside the parts of one whose head is gone", "[bucket]") {
  FormFromBucket(1);
  RestoreAfterLoss();
  world.Within(Seconds(5), "the policy has a part", [&] { return diskless.contents().head.policy().parts_size() > 0; });
  DestroyAll();
  world.RunFor(Seconds(1));
  const Bucket::Objects intact = world.bucket().store().objects;
  world.bucket().Delete("head");

  const Machine& node = *diskless.StartNodes(1).front();
  KeepUnready(node, Seconds(40));
  CHECK_THAT(node.WhyUnready(), Catch::Contains("`head` is missing or damaged"));

  world.bucket().RollBack(intact);
  diskless.AwaitReady(diskless.Remaining(), Seconds(30));
  CHECK(HasFormedPolicy(node));
}

SCENARIO_OF_BUCKET("an empty node creates no new cluster if the head of a young one is deleted", "[bucket]") {
  const Machines nodes = FormFromBucket(2);
  world.bucket().Delete("head");
  const Machines newcomers = diskless.StartNodes(1);
  diskless.AwaitReady(newcomers, Seconds(30));
  CHECK(newcomers[0]->ClusterId() == nodes[0]->ClusterId());
  CHECK(HasFormedPolicy(*newcomers[0]));
}

SCENARIO_OF_BUCKET("the seventh invariant notices a node that takes a revocation from the bucket", "[simulator]") {
  diskless.AwaitReady(diskless.StartNodes(1), Seconds(10));
  CHECK(admin.CreateKey(node(1), "revoked").ok());
  diskless.AwaitStored(world.machines(), Seconds(10));
  const Bucket::Objects earlier = world.bucket().store().objects;
  CHECK(diskless.Revoke(node(1), "revoked"));

  world.bucket().store().objects = earlier;
  world.bucket().on_change(Bucket::Author::kNode);
  CHECK(world.TakeFailure() == "invariant 7: a node has taken a revocation from the bucket");
}

SCENARIO_OF_BUCKET("the ninth invariant notices a ready node that lacks what the bucket has", "[simulator]") {
  FormFromBucket(1);
  world.Add("stranger", {{"CLUSTER_SEED_NODES", "stranger:7946"}, {"CLUSTER_BOOTSTRAP_EXPECT", "1"}}).Start();
  world.RunFor(Seconds(25));
  CHECK(world.TakeFailure() == "invariant 9: stranger is ready, but rejects valid");
}

}  // namespace aurora::clustersim
