// Reports from blocks and logs equal those from the requests themselves.
#include <map>

#include "shared/base/rng.h"
#include "tests/controlplane/admin/usage/usage_node.h"

namespace aurora::traffic {
namespace {

v1::GetUsageSummaryRequest Between(int64_t since_ms, int64_t until_ms, const std::string& group_by = "") {
  v1::GetUsageSummaryRequest request;
  request.set_group_by(group_by);
  for (const auto& [ms, time] : {std::pair(since_ms, request.mutable_since()), {until_ms, request.mutable_until()}}) {
    time->set_seconds(ms / 1000);
    time->set_nanos(static_cast<int32_t>(ms % 1000) * 1'000'000);
  }
  return request;
}

TEST_CASE("any time range is exact, however much of the logs was summed and copied") {
  Rng rng(11);
  const auto below = [&rng](int64_t n) { return static_cast<int64_t>(rng.Below(static_cast<uint64_t>(n))); };
  Node a("a");
  Node b("b");
  std::vector<Served> all;
  int64_t now = kNow;
  for (int step = 0; step < 30; ++step) {
    std::vector<Served> some;
    for (int i = 0; i < 20; ++i) {
      now += 1 + below(kHourMs / 3);
      some.push_back(
          {now, 1 + below(1000), below(4) == 0 ? below(3 * kHourMs) : 0, "/t" + std::to_string(below(3)) + "/p"});
    }
    (step % 2 == 0 ? a : b).Serve(some);
    all.insert(all.end(), some.begin(), some.end());
    now += 1;
    if (below(2) == 0) {
      a.Count(now);
    }
    if (below(2) == 0) {
      a.Fetch(b, now);
    }
    for (int i = 0; i < 8; ++i) {
      const int64_t grid = std::to_array<int64_t>({1, 1, kHourMs, kDayMs})[rng.Below(4)];
      const int64_t since = (kNow - kDayMs + below(now - kNow + kDayMs)) / grid * grid;
      const int64_t until = i % 4 == 0 ? now : since + below(i % 2 == 0 ? kHourMs : 3 * kDayMs) / grid * grid;
      const sums::TimeUnit unit = i < 4 ? sums::TimeUnit::kDay : sums::TimeUnit::kHour;
      std::map<std::vector<std::string>, int64_t> expected;
      for (const Served& served : all) {
        if (const int64_t start = served.end_ms - served.took_ms; start >= since && start < until) {
          expected[{served.path.substr(0, 3), sums::TimeLabel(unit, start / 1000)}] += served.cost;
        }
      }
      std::map<std::vector<std::string>, int64_t> got;
      for (const auto& [values, sums] :
           a.Sum(Between(since, until, i < 4 ? "team,day" : "team,hour"), now, {&b}).groups) {
        got[values] = sums[sums::kCostNanoUsd];
      }
      INFO("step " << step << ", from " << since << " to " << until);
      REQUIRE(got == expected);
    }
  }
}

TEST_CASE("a silent node counts in whole hours, and one that nobody knows is missing") {
  Node a("a");
  Node b("b");
  b.Serve({{kNow - 3 * kHourMs, 1}, {kNow - kHourMs - 1000, 10}, {kNow - 1, 100}});
  a.Fetch(b, kNow);
  CHECK(a.Sum(Between(kNow - kHourMs, kNow), kNow, {&b}).total[sums::kCostNanoUsd] == 100);
  const Report report = a.Sum(Between(kNow - kHourMs, kNow), kNow, {}, {"b", "c"});
  CHECK(report.total[sums::kCostNanoUsd] == 110);
  CHECK(report.nodes[1].trouble().empty());
  CHECK(report.nodes[1].silent() == "it is not connected");
  CHECK(report.nodes[1].as_of().seconds() == kNow / 1000);
  CHECK(report.nodes[2].trouble() == "it is not connected");
  CHECK(a.Sum(Between(kNow - kHourMs, kNow, "minute"), kNow, {}, {"b"}).nodes[1].trouble() == "it is not connected");
}

TEST_CASE("a failed attempt counts for its own provider, and rejections apart from outages") {
  Node a("a");
  a.Serve({{kNow - 3, 1, 0, "/t", "m1", 200, "primary\tm0\t503\t6\t12\n\t\t0\t1\t3\nsmall\tm2\t400\t11\t1\n"},
           {kNow - 2, 0, 0, "/t", "m1", 429},
           {kNow - 1, 0, 0, "/t", "m1", 500}});
  for (int counted = 0; counted < 2; ++counted) {
    const Report report = a.Sum(Between(kNow - kDayMs, kNow, "provider"), kNow);
    using Numbers = std::array<int64_t, 3>;
    const auto of = [&](const std::string& provider) {
      const sums::Sums& sums = report.groups.at({provider});
      return Numbers{sums[sums::kRequests], sums[sums::kAttempts], sums[sums::kFailedAttempts]};
    };
    CHECK(of("primary") == Numbers{0, 2, 2});
    CHECK(of("small") == Numbers{0, 1, 0});
    CHECK(of("p") == Numbers{3, 2, 1});
    CHECK(Numbers{report.total[sums::kErrors], report.total[sums::kRejected], report.total[sums::kProviderErrors]} ==
          Numbers{2, 1, 1});
    a.Count(kNow);
  }
}

// Copies the hourly totals of a node, as if it ran version 0.2.
void LearnTotals(Totals& totals, const Node& older, const std::string& uid, int64_t now_ms) {
  const std::unique_ptr<Totals> theirs = Must(Totals::Open(older.path(uid), {uid, older.id()}));
  while (!Must(theirs->Count(older.traffic_path(), now_ms))) {
  }
  REQUIRE(Must(totals.Learn(Must(theirs->Answer(Must(totals.Known()), now_ms)), now_ms)));
}

TEST_CASE("the totals of a node of version 0.2 count once, and are kept for as long as blocks") {
  Node a("a");
  Node old("old");
  const std::unique_ptr<Totals> totals = Must(Totals::Open(a.path("usage_totals.db"), {"uid of a", "a"}));
  old.Serve({{kNow - 3 * kDayMs, 1}, {kNow - 2000, 10}});
  LearnTotals(*totals, old, "first", kNow - 1000);
  CHECK(a.Cost(kNow, {}, totals.get()) == 11);
  int64_t cost = 11;
  SECTION("it is removed") {}
  SECTION("it is upgraded") {
    CHECK(a.Cost(kNow, {&old}, totals.get()) == 11);
    a.Fetch(old, kNow);
  }
  SECTION("it is replaced within the hour") {
    old.Lose("traffic.db");
    old.Serve({{kNow - 500, 100}});
    cost = 111;
    CHECK(a.Cost(kNow, {&old}, totals.get()) == cost);
    a.Fetch(old, kNow);
  }
  CHECK(a.Cost(kNow, {}, totals.get()) == cost);
  const int64_t later = kNow + 40 * kDayMs;
  REQUIRE(totals->MoveInto(a.blocks(), later).ok());
  CHECK(a.Cost(later, {}, totals.get()) == cost);
  CHECK(a.Cost(later) == cost);
}

TEST_CASE("version 0.2 gets and gives the sums of a whole log") {
  Node a("a");
  Node old("old");
  old.Serve({{kNow - 2 * kHourMs, 1}, {kNow - 1, 10}});
  old.Count(kNow);
  const std::unique_ptr<Totals> totals = Must(Totals::Open(a.path("usage_totals.db"), {"uid of a", "a"}));
  LearnTotals(*totals, old, "uid", kNow);
  for (const std::string group_by : {"model", "team,model"}) {
    const v1::GetUsageSummaryRequest request = Between(kNow - kDayMs, kNow, group_by);
    const std::unique_ptr<Summary> summary = Must(Summary::Begin(request, {a.sums_path(), {}, kNow}));
    const std::string response =
        Must(AnswerSummary(old.traffic_path(), old.own().state(), request.SerializeAsString()));
    summary->AddResponse(
        "old", group_by == "model" ? absl::StatusOr<std::string>(response) : absl::InvalidArgumentError("group_by"));
    const Report report = Must(summary->Finish(totals.get(), [](const std::string&) { return 0; }));
    REQUIRE(report.groups.size() == 1);
    CHECK(report.groups.begin()->second[sums::kCostNanoUsd] == 11);
    CHECK(report.nodes[0].silent() == (group_by == "model" ? "" : "its version does not support this query"));
  }
}

}  // namespace
}  // namespace aurora::traffic
