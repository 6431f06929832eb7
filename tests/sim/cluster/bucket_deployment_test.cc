// Deployments of settings files to nodes without disks, and new clusters that yield.
#include "tests/sim/cluster/bucket_scenario.h"
#include "tests/sim/cluster/random_deployments.h"

namespace aurora::clustersim {
namespace {

class Deployment : public BucketScenario {
 protected:
  static SettingsFile Production(const SettingsFile& changes = {}) {
    SettingsFile file = changes;
    file.insert({{"budget", "100"}, {"credential", "right"}});
    return file;
  }

  Machines StartReady(size_t count, const SettingsFile& file) {
    Machines tasks = diskless.StartNodes(count, {}, file);
    diskless.AwaitReady(tasks, Seconds(30));
    return tasks;
  }

  static bool AllHave(const Machines& tasks, const SettingsFile& fields) {
    return std::ranges::all_of(tasks, [&](const Machine* task) { return DisklessCluster::FieldsOf(*task) == fields; });
  }

  void AwaitFields(const Machines& tasks, const SettingsFile& fields) {
    world.Within(Seconds(60), "the file is in effect", [&] { return AllHave(tasks, fields); });
  }

  void KeepFields(const Machines& tasks, const SettingsFile& fields) {
    AwaitFields(tasks, fields);
    CHECK_FALSE(world.RunUntil(Seconds(70), [&] { return !AllHave(tasks, fields); }, Seconds(1)));
  }

  // The running cluster has no bucket yet, and the empty nodes create one of their own in it.
  Machines StartTooEarly(const Settings& settings = {}) {
    Form(1);
    Settings without_seeds = settings;
    without_seeds.insert({{"CLUSTER_SEED_NODES", ""}, {"CLUSTER_BOOTSTRAP_EXPECT", "0"}});
    Machines early = diskless.StartNodes(4, without_seeds, Production());
    diskless.AwaitReady(early, Seconds(30));
    REQUIRE(early[0]->ClusterId() != node(1).ClusterId());
    return early;
  }

  void GiveBucketToRunningNode() {
    node(1).Set("AURORA_STORAGE_BUCKET_URL", kBucketUrl);
    Restart(node(1));
  }
};

}  // namespace

TEST_CASE_METHOD(Deployment, "a task with a mistyped credential stays unready, and its rollback changes nothing",
                 "[bucket]") {
  const Machines old = StartReady(3, Production());
  const Machines bad = diskless.StartNodes(GENERATE(1U, 3U), {}, Production({{"credential", kMistyped}}));
  AwaitUnready(*bad[0], Seconds(20), "the provider rejects the credential");
  KeepUnready(*bad[0], Seconds(70));
  CHECK(AllHave(old, Production()));

  diskless.Retire(bad);
  KeepFields(old, Production());
  AwaitHealthy();
}

TEST_CASE_METHOD(Deployment, "a key that a deployment has added is gone once its revert is deployed", "[bucket]") {
  const Machines first = StartReady(3, Production());
  const Machines second = StartReady(3, Production({{"key", "added"}}));
  KeepFields(first, Production());
  diskless.Retire(first);
  AwaitFields(second, Production({{"key", "added"}}));

  const Machines reverted = StartReady(3, Production());
  if (GENERATE(false, true)) {
    second[1]->Destroy();
    diskless.Retire({second[0], second[2]});
  } else {
    diskless.Retire(second);
  }
  KeepFields(reverted, Production());
}

TEST_CASE_METHOD(Deployment, "the file of one task of another environment changes nothing", "[bucket]") {
  const Machines production = StartReady(2, Production({{"key", "of-production"}}));
  const Machines staging = StartReady(1, {{"budget", "1"}});
  KeepFields(diskless.Remaining(), Production({{"key", "of-production"}}));
  CHECK_THAT(production[0]->control_plane()->file()->rollout().status().text, Catch::Contains("on n3"));

  // It changes nothing either once it holds the claim.
  const Machines replaced = StartReady(2, production[0]->file());
  diskless.Retire(production);
  KeepFields(diskless.Remaining(), replaced[0]->file());
}

TEST_CASE_METHOD(Deployment, "a cluster that empty nodes have just created yields to the running one", "[bucket]") {
  const Machines early = StartTooEarly();
  const std::string cluster_id = node(1).ClusterId();
  diskless.invariants().ExpectNewClusterToYield();
  GiveBucketToRunningNode();

  const auto has_joined = [&](const Machine* one) { return one->IsReady() && one->ClusterId() == cluster_id; };
  world.Within(Seconds(90), "all nodes are in the running cluster",
               [&] { return std::ranges::all_of(world.machines(), has_joined); });
  CHECK(std::ranges::all_of(early, [](const Machine* one) { return one->Accepts("first-key"); }));
  CHECK(HasEvent("this cluster is new, and yields"));
  AwaitHealthy();
  diskless.AwaitStored(world.machines(), Seconds(20));
  CHECK(RestoreAfterLoss().Accepts("first-key"));
}

TEST_CASE_METHOD(Deployment, "a cluster does not yield after a write, after ten minutes or to another label",
                 "[bucket]") {
  const std::string_view reason = GENERATE("write", "age", "label");
  CAPTURE(reason);
  const Machines early = StartTooEarly(reason == "label" ? Settings{{"CLUSTER_LABEL", "other"}} : Settings());
  const std::string cluster_id = early[0]->ClusterId();
  if (reason == "write") {
    CHECK(admin.CreateKey(diskless.AwaitWriter(), "of-new-cluster").ok());
  } else if (reason == "age") {
    node(1).SetClockError(Seconds(601));
  }
  world.RunFor(Seconds(2));

  GiveBucketToRunningNode();
  AwaitWarning(node(1), Seconds(30), "give each cluster a prefix of its own");
  CHECK(diskless.contents().head.identity().cluster_id() == cluster_id);
  CHECK(early[0]->ClusterId() == cluster_id);
}

TEST_CASE("random deployments keep the invariants", "[bucket]") {
  World world(GENERATE(range<uint64_t>(1, 11)));
  RunRandomDeployments(world);
  INFO(world.Describe());
  CHECK(world.failure() == "");
}

}  // namespace aurora::clustersim
