#include "dataplane/limits/calendar/ledger_time.h"

#include "tests/dataplane/limits/ledger/cluster.h"
#include "tests/support/test.h"

namespace aurora::calendar {
namespace {

constexpr int64_t kRightS = quota::Cluster::kUnix;
constexpr int64_t kErrorS = 35 * 86'400;

TEST_CASE("two hubs keep their time when one clock steps, and follow when both do") {
  const int64_t stepped = GENERATE(kRightS + kErrorS, kRightS - kErrorS);
  const Instant at = Instant::FromMicros(1);
  SharedClock clock;
  clock.Hear(2, {kRightS, 0}, at);
  CHECK(clock.Correct({at, kRightS}).unix_seconds == kRightS);
  CHECK(clock.Correct({at, stepped}).unix_seconds == kRightS);

  clock.Hear(2, {stepped, kRightS}, at);
  CHECK(clock.Correct({at, kRightS}).unix_seconds == kRightS);
  CHECK(clock.Correct({at, stepped}).unix_seconds == stepped);
}

TEST_CASE("a starting node takes the agreed time of a hub until that hub has long been silent") {
  const Instant at = Instant::FromMicros(1);
  SharedClock clock;
  clock.Hear(2, {kRightS, kRightS}, at);
  CHECK(clock.Correct({at, kRightS + kErrorS}).unix_seconds == kRightS);
  CHECK(clock.Correct({at + Duration::Seconds(601), kRightS + kErrorS}).unix_seconds == kRightS + kErrorS);
}

TEST_CASE("usage is dated by the node's own clock unless that differs from the agreed time") {
  constexpr int64_t kUs = 1'000'000;
  const Instant at = Instant::FromMicros(5 * kUs);
  const Instant later = at + Duration::Seconds(10);
  const int64_t wrong_us = (kRightS + GENERATE(1, -1) * kErrorS) * kUs;
  model::UsageClock clock;
  CHECK(clock.Correct(wrong_us, at) == wrong_us);

  clock.SetAgreed(kRightS, at);
  CHECK(clock.Correct(wrong_us, later) == (kRightS + 10) * kUs);
  CHECK(clock.Correct((kRightS + 30) * kUs, later) == (kRightS + 30) * kUs);
  clock.SetAgreed(0, later);
  CHECK(clock.Correct(wrong_us, later) == wrong_us);
}

TEST_CASE("a single node has its spending back once, each time that its clock is corrected") {
  const quota::LimitId budget = quota::Id(1, GENERATE(quota::Window::kDay, quota::Window::kMonth));
  quota::Cluster cluster(1, {{budget, 100}});
  quota::Keeper& keeper = *cluster[0].keeper;
  LedgerTime time(keeper, cluster[0].id, cluster.now(), {});

  int64_t spent = 0;
  for (const int64_t error_s : {kErrorS, -kErrorS, 10 * kErrorS, int64_t{86'400}, int64_t{-3600}}) {
    cluster[0].Admit(0, 7);
    spent += 7;
    cluster.Run(2000);

    keeper.BalanceOf(time.Advance({cluster.now().at, cluster.now().unix_seconds + error_s}), budget);
    CHECK(keeper.BalanceOf(time.Advance(cluster.now()), budget).spent() == spent);
    CHECK(cluster[0].Left() == 100 - spent);
  }
}

}  // namespace
}  // namespace aurora::calendar
