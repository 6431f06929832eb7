#include "controlplane/cluster/policy_sync/lag_watch.h"

#include <algorithm>
#include <functional>

#include "tests/support/test.h"

namespace aurora::sync {
namespace {

// A node that serves, and has stored and loaded all that its one hub has.
class LaggingNode {
 protected:
  LaggingNode() { Run(Duration::Seconds(1)); }

  // Calls `change` before each observation, and returns the greatest lag.
  v1::PolicyLag Run(Duration time, const std::function<void()>& change = [] {}) {
    v1::PolicyLag worst = v1::POLICY_LAG_NONE;
    for (const Instant end = now + time; now < end; now = now + LagWatch::kObserveEvery) {
      change();
      watch.Observe(now, facts);
      worst = std::max(worst, watch.lag());
    }
    return worst;
  }
  LagWatch::Progress& stored() { return facts.hubs.back().stored.value(); }

  LagWatch watch;
  LagWatch::Facts facts{.has_data_plane = true, .ready = true, .loaded = {5, 5}, .hubs = {{"uid", "n2", {{7, 7}}}}};
  Instant now = Instant::FromMicros(1'000'000'000);
};

TEST_CASE_METHOD(LaggingNode, "a change that is not stored or loaded makes a node lag, and then names the cause") {
  const char* cause = nullptr;
  SECTION("stored") {
    ++stored().head;
    cause = "has not stored the changes of n2";
  }
  SECTION("loaded") {
    ++facts.loaded.head;
    cause = "its data plane does not load";
  }
  SECTION("unknown") {
    facts.hubs.back().stored.reset();
    cause = "no replication stream";
  }

  CHECK(Run(Duration::Millis(400)) == v1::POLICY_LAG_NONE);
  CHECK(Run(Duration::Millis(400)) == v1::POLICY_LAG_BEHIND);
  CHECK(Run(Duration::Seconds(9)) == v1::POLICY_LAG_BEHIND);
  CHECK(watch.problem().empty());
  facts.ready = false;
  CHECK(Run(Duration::Seconds(1)) == v1::POLICY_LAG_OVERDUE);
  CHECK_THAT(watch.problem(), Catch::Contains(cause));

  facts.hubs.back().stored = {8, 8};
  facts.loaded.position = facts.loaded.head;
  CHECK(Run(Duration::Seconds(2)) == v1::POLICY_LAG_BEHIND);
  CHECK(Run(Duration::Seconds(1)) == v1::POLICY_LAG_NONE);
  CHECK(watch.problem().empty());
}

TEST_CASE_METHOD(LaggingNode, "a steady stream of changes is no lag, although one is always on its way") {
  CHECK(Run(Duration::Seconds(60), [this] { stored().position = stored().head++; }) == v1::POLICY_LAG_NONE);
}

TEST_CASE_METHOD(LaggingNode, "a node that stores more slowly than changes are made lags") {
  const auto fall_behind = [this] {
    stored().head += 2;
    stored().position += 1;
  };
  CHECK(Run(Duration::Seconds(25), fall_behind) == v1::POLICY_LAG_OVERDUE);
}

TEST_CASE_METHOD(LaggingNode, "reading the feed of a new hub is no lag while it advances") {
  facts.hubs.push_back({"new", "n3", {{100'000, 0}}});
  CHECK(Run(Duration::Seconds(60), [this] { ++stored().position; }) == v1::POLICY_LAG_NONE);
  CHECK(Run(Duration::Seconds(11)) == v1::POLICY_LAG_OVERDUE);
}

TEST_CASE_METHOD(LaggingNode, "a new stream does not end a lag, but the loss of the hub does") {
  ++stored().head;
  Run(Duration::Seconds(11));
  facts.hubs.back().stored.reset();
  Run(Duration::Seconds(1));
  facts.hubs.back().stored = {8, 0};
  CHECK(Run(Duration::Millis(200)) == v1::POLICY_LAG_OVERDUE);

  facts.hubs.clear();
  Run(Duration::Seconds(3));
  CHECK(watch.lag() == v1::POLICY_LAG_NONE);
}

TEST_CASE_METHOD(LaggingNode, "neither a starting node nor its peer lags") {
  SECTION("this node starts") {
    facts.has_data_plane = facts.ready = false;
    Run(Duration::Seconds(1));
    facts.has_data_plane = true;
    ++stored().head;
  }
  SECTION("the only hub starts, and has had no stream yet") {
    facts.hubs = {{"other", "n3", std::nullopt}};
  }
  CHECK(Run(Duration::Seconds(30)) == v1::POLICY_LAG_NONE);
}

TEST_CASE_METHOD(LaggingNode, "a pause of the process does not make its policy overdue") {
  ++stored().head;
  Run(Duration::Millis(200));
  now = now + Duration::Seconds(60);
  CHECK(Run(Duration::Seconds(1)) == v1::POLICY_LAG_BEHIND);
}

}  // namespace
}  // namespace aurora::sync
