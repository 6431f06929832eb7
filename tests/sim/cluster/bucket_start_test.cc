// How empty nodes create, join and restore a cluster through its bucket.
#include "absl/strings/str_cat.h"
#include "tests/sim/cluster/bucket_scenario.h"
#include "tests/sim/cluster/random_bucket_history.h"

namespace aurora::clustersim {

SCENARIO_OF_BUCKET("identical empty nodes that start together form one cluster", "[bucket]") {
  const size_t count = GENERATE(1U, 3U, 5U);
  const Machines nodes = diskless.StartNodes(count);
  diskless.AwaitReady(nodes, Seconds(10));
  AwaitHealthy();

  for (const Machine* const machine : nodes) {
    CHECK(machine->ClusterId() == diskless.contents().head.identity().cluster_id());
    CHECK(admin.Nodes(*machine).nodes_size() == std::ssize(nodes));
  }
  world.Within(Seconds(5), "the bucket lists all hubs", [&] {
    return diskless.contents().head.hubs_size() == std::ssize(nodes) - std::ranges::count_if(nodes, &Machine::IsLeaf);
  });
  CHECK(diskless.contents().head.claim().term() == 1);
  CHECK_FALSE(HasEvent("has restored the cluster"));
}

SCENARIO_OF_BUCKET("no node names a closed port while it only waits for its first contact", "[bucket]") {
  for (const Duration limit : {Seconds(10), Seconds(30)}) {  // a new cluster, and then its restore
    DestroyAll();
    const Machines nodes = diskless.StartNodes(3);
    const auto names_port = [](const Machine* one) {
      return one->WhyUnready().find("does not respond") != std::string::npos;
    };
    world.Throughout(limit, "no node names a port", [&] { return std::ranges::none_of(nodes, names_port); });
    CHECK(std::ranges::all_of(nodes, &Machine::IsReady));
  }
}

SCENARIO_OF_BUCKET("new nodes restore the same cluster after all were lost, and lose at most 10 s of spending",
                   "[bucket]") {
  const Machines former = FormFromBucket(3);
  const std::string cluster_id = former[0]->ClusterId();
  world.RunFor(Seconds(12));
  CHECK(Operator::IsStrictSuccess(admin.CreateKey(*former[1], "late")));
  CHECK(Operator::IsStrictSuccess(admin.CreateKey(*former[1], "revoked-last")));
  world.RunFor(Seconds(2));
  CHECK(diskless.Revoke(OtherThan({&diskless.AwaitWriter()}), "revoked-last"));
  DestroyAll();
  const Ledger owed = diskless.spending().Until(world.now() - Seconds(10));
  REQUIRE(owed.cells.size() == 3);

  const Machines nodes = diskless.StartNodes(3);
  diskless.AwaitReady(nodes, Seconds(30));
  for (const Machine* const machine : nodes) {
    CHECK(machine->ClusterId() == cluster_id);
    CHECK(KeysOf(*machine) == std::set<std::string>{"late", "valid"});
    CHECK(machine->ledger().Covers(owed));
    CHECK(diskless.spending().total().Covers(machine->ledger()));
  }
  CHECK(diskless.contents().head.claim().term() == 2);
  CHECK(HasEvent("has restored the cluster"));
  AwaitHealthy();
}

SCENARIO_OF_BUCKET("nothing is lost when all nodes stop cleanly, and the next one need not wait", "[bucket]") {
  const Machines former = FormFromBucket(3);
  CHECK(admin.CreateKey(*former[2], "last").ok());
  std::ranges::for_each(former, [](Machine* machine) { machine->Stop(); });
  world.Within(Seconds(45), "all nodes have shut down", [&] {
    return std::ranges::none_of(former, [](const Machine* one) { return one->Runs(Programs::kControlPlane); });
  });
  const Ledger spent = diskless.spending().total();

  const Instant began = world.now();
  const Machine& successor = RestoreAfterLoss();
  CHECK(world.now() - began < Seconds(10));
  CHECK(HasFormedPolicy(successor));
  CHECK(successor.Accepts("last"));
  CHECK(successor.ledger().Covers(spent));
}

SCENARIO_OF_BUCKET("a node that starts just after the writer has stopped joins the other hubs", "[bucket]") {
  FormFromBucket(3);
  diskless.AwaitWriter().Stop();
  world.Within(Seconds(30), "the claim is released",
               [&] { return diskless.contents().head.claim().node_uid().empty(); });

  diskless.AwaitReady(diskless.StartNodes(1), Seconds(10));
  CHECK_FALSE(HasEvent("has restored the cluster"));
}

SCENARIO_OF_BUCKET("an edit reaches the bucket within 2 s and spending within 10 s, also while edits never pause",
                   "[bucket]") {
  FormFromBucket(3);
  const Machine& follower = OtherThan({&diskless.AwaitWriter()});
  for (int number = 0; number < 10; ++number) {
    const std::string key = absl::StrCat("key-", number);
    const Instant began = world.now();
    CHECK(admin.CreateKey(follower, key).ok());
    world.Throughout(began + Seconds(2) - world.now(), "the spending is current", [&] { return IsSpendingCurrent(); });
    CHECK(diskless.contents().keys.contains(key));
  }
}

SCENARIO_OF_BUCKET("another hub writes after the writer is lost", "[bucket]") {
  FormFromBucket(3);
  diskless.AwaitWriter().Destroy();
  const Machines others = diskless.Remaining();
  CHECK(admin.CreateKey(*others[0], "later").ok());

  diskless.AwaitStored(others, Seconds(15));
  CHECK(RestoreAfterLoss().Accepts("later"));
}

SCENARIO_OF_BUCKET("a writer that was frozen displaces nothing that its successor has written", "[bucket]") {
  FormFromBucket(3);
  Machine& frozen = diskless.AwaitWriter();
  frozen.Freeze();
  const Machine& successor = diskless.AwaitWriter();
  CHECK(diskless.Revoke(successor, "valid"));
  const uint64_t term = diskless.contents().head.claim().term();

  frozen.Thaw();
  world.RunFor(Seconds(20));
  CHECK(diskless.contents().head.claim().term() == term);
  CHECK_FALSE(RestoreAfterLoss().Accepts("valid"));
}

SCENARIO_OF_BUCKET("a leaf does not restore the cluster, and serves once a hub has", "[bucket]") {
  FormFromBucket(1);
  DestroyAll();
  const Machine& leaf = *diskless.StartNodes(1, kLeaf).front();
  KeepUnready(leaf, Seconds(25));
  CHECK_THAT(leaf.WhyUnready(), Catch::Contains("only a node that can be a hub restores the cluster"));

  diskless.StartNodes(1);
  diskless.AwaitReady(diskless.Remaining(), Seconds(30));
  CHECK(HasFormedPolicy(leaf));
}

SCENARIO_OF_BUCKET("the nodes that have joined a restore go on if the restoring node is lost", "[bucket]") {
  FormFromBucket(1);
  DestroyAll();
  const Machines nodes = diskless.StartNodes(3);
  const auto is_member = [](const Machine* machine) { return !machine->ClusterId().empty(); };
  CHECK(world.RunUntil(Seconds(30), [&] { return std::ranges::any_of(nodes, is_member); }, Ms(1)));
  Machine& restorer = **std::ranges::find_if(nodes, is_member);
  restorer.Kill(Programs::kDataPlane);  // Without it, the node cannot finish loading.
  world.Within(Seconds(10), "all nodes are members", [&] { return std::ranges::all_of(nodes, is_member); });

  restorer.Destroy();
  diskless.AwaitReady(diskless.Remaining(), Seconds(30));
  CHECK(HasFormedPolicy(*diskless.Remaining().front()));
  diskless.AwaitStored(diskless.Remaining(), Seconds(30));
}

SCENARIO_OF_BUCKET("a node whose hubs are lost just after it has joined continues from the bucket", "[bucket]") {
  const Machines hubs = FormFromBucket(GENERATE(1U, 3U));  // Beside three hubs, it joins as a leaf.
  const Machines newcomers = diskless.StartNodes(1);
  CHECK(world.RunUntil(Seconds(30), [&] { return !newcomers[0]->ClusterId().empty(); }, Duration::Micros(200)));
  std::ranges::for_each(hubs, &Machine::Destroy);

  diskless.AwaitReady(newcomers, Seconds(45));
  CHECK(HasFormedPolicy(*newcomers[0]));
}

SCENARIO_OF_BUCKET("a cluster with seeds fills a bucket that it gets later", "[bucket]") {
  Form(3);
  const std::string cluster_id = node(1).ClusterId();
  for (Machine* const machine : world.machines()) {
    machine->Set("AURORA_STORAGE_BUCKET_URL", kBucketUrl);
    Restart(*machine);
    diskless.AwaitReady({machine}, Seconds(30));
  }
  diskless.AwaitStored(world.machines(), Seconds(30));

  world.Set({{"CLUSTER_SEED_NODES", ""}, {"CLUSTER_BOOTSTRAP_EXPECT", "0"}});
  const Machine& successor = RestoreAfterLoss();
  CHECK(successor.ClusterId() == cluster_id);
  CHECK(successor.Accepts("first-key"));
}

SCENARIO_OF_BUCKET("a node that cannot reach a hub which still writes names the port, and does not restore",
                   "[bucket]") {
  const Machine& hub = *FormFromBucket(1).front();
  Machine& newcomer = *diskless.StartNodes(1).front();
  world.Isolate({&newcomer});

  KeepUnready(newcomer, Seconds(60));
  CHECK_THAT(newcomer.WhyUnready(), Catch::Contains("n1 still writes to the bucket") &&
                                        Catch::Contains(FormatIp(hub.host().ip) + ":7946: open that port"));
  CHECK(newcomer.ClusterId().empty());
  CHECK(diskless.contents().head.claim().term() == 1);

  world.RepairNetwork();
  diskless.AwaitReady({&newcomer}, Seconds(25));
  CHECK(HasFormedPolicy(newcomer));
}

SCENARIO_OF_BUCKET("a node that is cut off does not restore a live cluster after an outage of the bucket", "[bucket]") {
  const Machines hubs = FormFromBucket(3);
  const Machines newcomers = diskless.StartNodes(2);
  world.Isolate(newcomers);
  world.RunFor(Seconds(GENERATE(2, 5, 9)));

  world.bucket().SetFaults({.failing_percent = 100});
  KeepUnready(*newcomers[0], Seconds(20));
  world.bucket().Repair();
  CHECK(diskless.Revoke(*hubs[0], "valid"));
  world.Throughout(Seconds(40), "no new node is ready",
                   [&] { return std::ranges::none_of(newcomers, &Machine::IsReady); });
  CHECK_FALSE(HasEvent("has restored the cluster"));
}

SCENARIO_OF_BUCKET("a node with another label neither joins nor restores, unless that is confirmed", "[bucket]") {
  world.Set({{"CLUSTER_LABEL", "production"}});
  FormFromBucket(1);
  Machine& stranger = *diskless.StartNodes(1, {{"CLUSTER_LABEL", "staging"}}).front();
  KeepUnready(stranger, Seconds(10));
  node(1).Destroy();
  KeepUnready(stranger, Seconds(40));
  CHECK_THAT(stranger.WhyUnready(), Catch::Contains("has the label \"production\", and this node \"staging\""));
  CHECK(diskless.contents().head.claim().term() == 1);

  Confirm(stranger);
  diskless.AwaitReady({&stranger}, Seconds(30));
  CHECK(HasFormedPolicy(stranger));
}

SCENARIO_OF_BUCKET("a node that gossips with a hub but cannot sync with it names that port", "[bucket]") {
  const Machine& hub = *FormFromBucket(1).front();
  Machine& newcomer = *diskless.StartNodes(1).front();
  world.ClosePort(hub, 7947);
  world.ClosePort(newcomer, 7947);

  KeepUnready(newcomer, Seconds(40));
  CHECK_THAT(newcomer.WhyUnready(), Catch::Contains(FormatIp(hub.host().ip) + ":7947"));
  CHECK(diskless.contents().head.claim().term() == 1);

  world.RepairNetwork();
  diskless.AwaitReady({&newcomer}, Seconds(25));
}

SCENARIO_OF_BUCKET("members that were cut off during a restore merge with the new nodes", "[bucket]") {
  const Machines former = FormFromBucket(2);
  CHECK(admin.CreateKey(*former[0], "shared").ok());
  diskless.AwaitStored(former, Seconds(10));
  for (const Machine* const machine : former) {
    world.bucket().CutOff(machine->host());
  }
  const Machines restored = diskless.StartNodes(2);
  world.Isolate(former);
  diskless.AwaitReady(restored, Seconds(30));
  CHECK(restored[0]->ClusterId() == former[0]->ClusterId());

  // Both sides go on serving and editing.
  CHECK(admin.CreateKey(*former[0], "of-former").ok());
  CHECK_FALSE(diskless.Revoke(*former[1], "shared"));
  CHECK(admin.CreateKey(*restored[0], "of-restored").ok());
  CHECK(diskless.Revoke(*restored[1], "valid"));
  AwaitWarning(*former[0], Seconds(30), "cannot use the bucket");

  // With the bucket alone, the former members get the revocation, and know that their own edits are not stored.
  world.bucket().Repair();
  world.Within(Seconds(20), "the former members reject the key", [&] { return !former[1]->Accepts("valid"); });
  AwaitWarning(*former[0], Seconds(30), "writes to the bucket, but does not respond");

  world.RepairNetwork();
  const std::set<std::string> merged = {"of-former", "of-restored"};
  const auto has_merged = [&](const Machine* one) { return KeysOf(*one) == merged; };
  world.Within(Seconds(30), "all nodes have both sides' edits",
               [&] { return std::ranges::all_of(world.machines(), has_merged); });
  AwaitHealthy();
  CHECK(admin.Nodes(*former[0]).nodes_size() == 4);

  const Ledger spent = diskless.spending().total();
  diskless.AwaitStored(world.machines(), Seconds(10));
  const Machine& successor = RestoreAfterLoss();
  CHECK(has_merged(&successor));
  CHECK(successor.ledger().Covers(spent));
  CHECK(diskless.spending().total().Covers(successor.ledger()));
}

SCENARIO_OF_BUCKET("in active_passive, each restore needs a confirmation of its own", "[bucket]") {
  world.Set(kActivePassive);
  FormFromBucket(3);
  Leader();
  DestroyAll();

  const Machines nodes = diskless.StartNodes(3);
  KeepUnready(*nodes[0], Seconds(40));
  CHECK_THAT(nodes[0]->WhyUnready(), Catch::Contains("would make two nodes active"));
  Confirm(*nodes[0]);
  diskless.AwaitReady(nodes, Seconds(40));
  CHECK(HasFormedPolicy(Leader()));

  // A variable that is left in place confirms no later restore.
  const std::string code = nodes[0]->config().storage.bucket_restore;
  DestroyAll();
  const Machine& later = *diskless.StartNodes(1, {{"AURORA_STORAGE_BUCKET_RESTORE", code}}).front();
  KeepUnready(later, Seconds(30));
  CHECK_THAT(later.WhyUnready(), Catch::Contains("would make two nodes active"));
}

SCENARIO_OF_BUCKET("a node with another encryption key stays unready, and changes nothing", "[bucket]") {
  FormFromBucket(1);
  DestroyAll();
  world.RunFor(Seconds(1));
  const Bucket::Objects before = world.bucket().store().objects;

  const Machine& stranger = *diskless.StartNodes(1, {{"AURORA_ENCRYPTION_KEY", std::string(42, 'B') + "A="}}).front();
  KeepUnready(stranger, Seconds(30));
  CHECK_THAT(stranger.WhyUnready(), Catch::Contains("is encrypted with another key"));
  CHECK(world.bucket().store().objects == before);
}

TEST_CASE("a history with a bucket depends only on its seed", "[bucket][simulator]") {
  const auto run = [](uint64_t seed) {
    World world(seed, History::Detail::kWholeLog);
    RunRandomBucketHistory(world);
    return std::pair(world.kernel().trace(), world.Describe());
  };
  const auto first = run(1);
  CHECK(first == run(1));
  CHECK(first.first != run(2).first);
}

TEST_CASE("random histories with a bucket keep the invariants", "[bucket]") {
  World world(GENERATE(range<uint64_t>(3, 23)));
  RunRandomBucketHistory(world);
  INFO(world.Describe());
  CHECK(world.failure() == "");
}

}  // namespace aurora::clustersim
