// The membership targets with fewer seeds and smaller clusters. membership-sim runs them in full.
#include "controlplane/gossip/swim/meta.h"
#include "tests/sim/table.h"
#include "tests/support/test.h"

using namespace aurora::sim;  // NOLINT

TEST_CASE("every membership target holds in the simulator", "[sim]") {
  Options options;
  options.quick = true;
  for (const std::string& scenario : ScenarioNames()) {
    for (const Pair& pair : RunBoth(scenario, options, false)) {
      INFO(Format(pair, false));
      CHECK(pair.held);
      if (pair.ours.measure == "probes failed, %") {
        CHECK(pair.ours.value > 0);  // otherwise the packet loss of T4 had no effect
      }
    }
  }
}

TEST_CASE("a member table is no larger after a thousand nodes have come and gone than after a hundred", "[churn]") {
  using aurora::Duration;
  constexpr int kStable = 4;
  World w(kStable + 1000, Config(), 1, "membership_sim_test");
  for (int i = 0; i < kStable; ++i) {
    w.Start(i, false, false);
  }
  w.RunFor(Duration::Seconds(5));
  const int failed_hub = kStable - 1;
  w.Crash(failed_hub);
  const aurora::membership::Placement as_leaf{.leaf = true};
  w.meta = aurora::membership::EncodeMeta({.uid = "u", .cluster_id = "", .placement = as_leaf});
  size_t after_hundred = 0;
  for (int i = 1; i <= 1000; ++i) {
    const int host = failed_hub + i;
    w.Start(host, false, false);
    w.RunFor(Duration::Seconds(2));
    if (i % 2 == 0) {
      w.Call(host, [](Membership& m, aurora::Instant now, Outbox& out) { m.Leave(now, out); });
      w.RunFor(Duration::Seconds(1));
    }
    w.Crash(host);
    if (i == 100 || i == 1000) {
      w.RunFor(Duration::Seconds(120));
      after_hundred = i == 100 ? w.core(0)->table().size() : after_hundred;
    }
  }
  for (int i = 0; i < failed_hub; ++i) {
    CHECK(w.core(i)->table().size() <= after_hundred);
    CHECK(w.core(i)->Find(w.name(failed_hub)) != nullptr);  // it is still dialled
  }
  CHECK(w.ViewsAgree());
  CHECK(w.violations() == 0);
}

TEST_CASE("the same seed gives the same run", "[sim]") {
  Options options;
  options.quick = true;
  options.seeds = 5;
  const Lines first = RunChaos(options);
  const Lines again = RunChaos(options);
  REQUIRE(first.size() == again.size());
  for (size_t i = 0; i < first.size(); ++i) {
    CHECK(first[i].value == again[i].value);
  }
}

TEST_CASE("memberlist's own rules show their known defects here: the simulator can tell", "[sim]") {
  Options options;
  options.quick = true;
  options.rules = aurora::membership::Rules::kStock;
  options.seeds = 3;
  const auto value = [](const Lines& lines, const std::string& measure) {
    for (const Line& line : lines) {
      if (line.measure == measure) {
        return line.value;
      }
    }
    return -1.0;
  };
  CHECK(value(RunT6(options), "not within 5 min, %") == 100);
  CHECK(value(RunT7(options), "conflict events") > 0);
  options.seeds = 300;
  CHECK(value(RunT2(options), "events someone missed") > 0);
}
