// The simulator itself: a run depends only on its seed, and each invariant notices what it is there for.
#include "tests/sim/cluster/advice.h"
#include "tests/sim/cluster/random_history.h"
#include "tests/sim/cluster/scale.h"
#include "tests/sim/cluster/scenario.h"

namespace aurora::clustersim {

TEST_CASE("a seed gives the same trace and history twice", "[simulator]") {
  const auto run = [](uint64_t seed) {
    World world(seed, History::Detail::kWholeLog);
    RunRandomHistory(world);
    return std::pair(world.kernel().trace(), world.Describe());
  };

  for (const uint64_t seed : {1U, 2U, 3U, 4U}) {
    CAPTURE(seed);
    const auto first = run(seed);
    const auto second = run(seed);
    CHECK(first.first == second.first);
    CHECK(first.second == second.second);
  }
  CHECK(run(1).first != run(5).first);
}

TEST_CASE("a failure is described by its seed and the history before it", "[simulator]") {
  World world(42);
  world.Set({{"CLUSTER_SEED_NODES", "n1:7946"}});
  world.Add("n1").Start();
  world.RunFor(Seconds(2));
  world["n1"].Kill(Programs::kDataPlane);
  world.Within(Seconds(1), "n1 is ready", [&] { return world["n1"].IsReady(); });

  CHECK_THAT(world.Describe(), Catch::StartsWith("seed 42\n") &&
                                   Catch::Contains("2.000  n1         * kills its data plane\n") &&
                                   Catch::EndsWith("3.000  FAILURE    expected within 1000 ms: n1 is ready\n"));
}

SCENARIO_OF_CLUSTER("the first invariant notices two clusters that are both healthy", "[simulator]") {
  Form(2);
  world.Add("stranger", {{"CLUSTER_SEED_NODES", "stranger:7946"}, {"CLUSTER_BOOTSTRAP_EXPECT", "1"}}).Start();
  world.RunFor(Seconds(60));
  CHECK_THAT(world.TakeFailure(), Catch::StartsWith("invariant 1") && Catch::Contains("are in two clusters"));
}

SCENARIO_OF_CLUSTER("the third invariant notices two leaders after a wrong unsafe-recover", "[simulator]") {
  world.Set(kActivePassive);
  Form(3);
  Machine& alone = OtherThan({&Leader()});
  world.Isolate({&alone});
  world.RunFor(Seconds(20));
  admin.UnsafeRecover(alone).IgnoreError();
  world.RunFor(Seconds(10));
  CHECK_THAT(world.TakeFailure(), Catch::StartsWith("invariant 3") && Catch::EndsWith("both hold the lease"));
}

// The time grows with the square of the size, so the soak row thousand-nodes has the large run.
SCENARIO_OF_CLUSTER("fifty nodes in ten regions keep their leaves local and survive a region", "[scale][long]") {
  const ScaleFigures figures = RunAtScale(world, 50);
  CHECK(figures.hubs == 16);
}

}  // namespace aurora::clustersim
