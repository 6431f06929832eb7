// Reports from blocks and logs equal those from the requests themselves.
#include <map>

#include "controlplane/admin/usage/hourly_totals.h"
#include "controlplane/admin/usage/weeks.h"
#include "shared/base/rng.h"
#include "shared/schema/totals_db.h"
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

TEST_CASE("a node that has stopped before a time range adds nothing to its first hour") {
  const int64_t hour = kNow / kHourMs * kHourMs;
  Node a("a");
  Node b("b");
  b.Serve({{hour + 1000, 5}});
  a.Fetch(b, hour + 2000);

  const auto cost_since = [&](int64_t since_ms) {
    return a.Sum(Between(since_ms, hour + kHourMs), hour + kHourMs).total[sums::kCostNanoUsd];
  };
  CHECK(cost_since(hour + 500) == 5);
  CHECK(cost_since(hour + 60'000) == 0);
}

TEST_CASE("a report on one key reads its shard of a large block, or the block once the shards are gone") {
  constexpr int kKeys = 1200;
  Node a("a");
  std::vector<Served> served;
  for (int i = 0; i < kKeys; ++i) {
    served.push_back({kNow - kDayMs + i, i + 1, 0, "/k" + std::to_string(i)});
  }
  a.Serve(served);
  a.Count(kNow);
  a.DeleteLogBefore(kNow);

  const auto check_costs = [&] {
    v1::GetUsageSummaryRequest request = Between(0, kNow, "day,model");
    for (int i = 0; i < kKeys; i += 97) {
      request.mutable_filter()->set_auth_key_id("/k" + std::to_string(i));
      CHECK(a.Sum(request, kNow).total[sums::kCostNanoUsd] == i + 1);
    }
  };
  const std::string count_shards = "SELECT count(*) FROM rollup WHERE level >= " + std::to_string(kFirstShardLevel);
  CHECK(a.Number(count_shards) == sums::kKeyShards);
  CHECK(a.Cost(kNow) == kKeys * (kKeys + 1) / 2);

  REQUIRE(a.blocks().db().Execute("ALTER TABLE daily RENAME TO hidden").ok());
  check_costs();
  REQUIRE(a.blocks().db().Execute("ALTER TABLE hidden RENAME TO daily").ok());

  REQUIRE(a.blocks().Prune(/*days_since_ms=*/0, /*hours_since_ms=*/kNow).ok());
  CHECK(a.Number(count_shards) == 0);
  check_costs();
}

TEST_CASE("a filtered scan of the log skips no row that matches, and no damaged batch") {
  Node a("a");
  a.Serve({{kNow - 4, 1, 0, "/a"}, {kNow - 3, 2, 0, "/a/x"}, {kNow - 2, 4, 0, "/ab"}, {kNow - 1, 8, 0, ""}});
  v1::GetUsageSummaryRequest request = Between(kNow - 10, kNow, "minute");
  for (const auto& [path, cost] : std::map<std::string, int>{{"/", 15}, {"/a", 3}, {"/a/x\n/ab", 6}, {"/c", 0}}) {
    request.mutable_filter()->set_user_path(path);
    CHECK(a.Sum(request, kNow).total[sums::kCostNanoUsd] == cost);
  }
  int visited = 0;
  const auto count = [&visited](const schema::UsageRow&) { return ++visited > 0; };
  UsageLog log = Must(UsageLog::Open(a.traffic_path(), std::nullopt));
  CHECK(log.ForEach({0, INT64_MAX}, false, count, "/a/x").ok());
  CHECK(visited == 1);
  REQUIRE(
      Must(schema::OpenTrafficForWrite(a.traffic_path())).Execute("UPDATE usage_batch SET data = zeroblob(40)").ok());
  CHECK(absl::IsDataLoss(log.ForEach({0, INT64_MAX}, false, count, "/a/x")));
}

TEST_CASE("reports are the same with and without rollups, which are deleted with their blocks") {
  Node a("a");
  std::vector<Served> served;
  for (int i = 0; i < 200; ++i) {
    served.push_back({kNow - 2 * kDayMs + i, i, i, "/t" + std::to_string(i % 10) + "/p" + std::to_string(i % 50)});
  }
  a.Serve(served);
  a.Count(kNow);
  a.DeleteLogBefore(kNow);
  const auto reports = [&a] {
    std::map<std::vector<std::string>, std::array<int64_t, 3>> all;
    for (const char* const path : {"", "/t1", "/t1/p1"}) {
      for (const char* const group_by : {"model", "team", "subteam", "auth_key"}) {
        v1::GetUsageSummaryRequest request = Between(0, kNow, group_by);
        request.mutable_filter()->set_user_path(path);
        for (const auto& [values, sums] : a.Sum(request, kNow).groups) {
          all[{path, group_by, values[0]}] = {sums[sums::kCostNanoUsd], sums.last_start_s,
                                              sums.latencies.PercentileMs(0.5)};
        }
      }
    }
    return all;
  };
  CHECK(a.Number("SELECT COUNT(*) FROM rollup") == 2);
  const auto with_rollups = reports();
  CHECK(with_rollups.at({"", "model", "m1"})[0] == 199 * 100);
  REQUIRE(a.blocks().db().Execute("DELETE FROM rollup WHERE level = 2").ok());
  CHECK(reports() == with_rollups);
  REQUIRE(a.blocks().db().Execute("UPDATE rollup SET level = 99").ok());  // no report can use it
  CHECK(reports() == with_rollups);
  REQUIRE(a.blocks().Prune(kNow, kNow).ok());
  CHECK(a.Number("SELECT COUNT(*) FROM rollup") == 0);
}

TEST_CASE("reports by key and person are exact with weekly rollups, also with outdated ones") {
  Rng rng(5);
  const auto below = [&rng](int64_t n) { return static_cast<int64_t>(rng.Below(static_cast<uint64_t>(n))); };
  const int64_t month = sums::StartOf(sums::TimeUnit::kMonth, kNow / 1000) * 1000;
  Node a("a");
  Node b("b");
  std::vector<Served> all;
  int64_t now = month - 12 * kDayMs;
  for (int step = 0; step < 16; ++step) {
    std::vector<Served> some;
    for (int i = 0; i < 12; ++i) {
      now += 1 + below(6 * kHourMs);
      some.push_back({now, 1 + below(1000), below(8 * kHourMs), "/t/p" + std::to_string(below(3))});
    }
    (step % 2 == 0 ? a : b).Serve(some);
    all.insert(all.end(), some.begin(), some.end());
    a.Count(++now);
    a.Fetch(b, now);
    while (step % 3 != 1 && !Must(UpdateWeeks(a.blocks().db(), now + step % 2 * kDayMs, 1))) {
    }
    for (int i = 0; i < 12; ++i) {
      const auto bound = [&] {
        return i % 3 == 0 ? month + below(2) * 1000 : month + below(30 * kDayMs) - 15 * kDayMs;
      };
      const int64_t since = i % 4 == 0 ? 0 : std::min(bound(), now);
      const int64_t until = i % 2 == 1 ? now : std::max(since, bound());
      std::map<std::vector<std::string>, int64_t> expected;
      for (const Served& served : all) {
        if (const int64_t start = served.end_ms - served.took_ms; start >= since && start < until) {
          expected[{served.path, i < 6 ? sums::TimeLabel(sums::TimeUnit::kMonth, start / 1000) : "m1"}] += served.cost;
        }
      }
      std::map<std::vector<std::string>, int64_t> got;
      for (const auto& [values, sums] :
           a.Sum(Between(since, until, i < 6 ? "auth_key,month" : "user_path,model"), now, {&b}).groups) {
        got[values] = sums[sums::kCostNanoUsd];
      }
      INFO("step " << step << ", from " << since << " to " << until);
      REQUIRE(got == expected);
    }
  }
  REQUIRE(a.blocks().db().Execute("UPDATE daily SET cells = x''").ok());  // only the weeks can be read now
  CHECK(a.Sum(Between(0, now, "auth_key"), now, {&b}).total[sums::kRequests] == std::ssize(all));
  REQUIRE(a.blocks().Prune(now + kDayMs, now).ok());
  CHECK(Must(UpdateWeeks(a.blocks().db(), now, 1)));
  CHECK(a.Number("SELECT COUNT(*) FROM week") == 0);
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

// Stores the sum of one request as version 0.2.0 did. That node was last heard a second before kNow.
void StoreTotal(const std::string& path, const std::string& node_id, int64_t at_ms, int64_t cost) {
  sqlite::Database db = Must(schema::OpenTotals(path));
  const std::string uid = "uid of " + node_id;
  sqlite::Statement node = Must(db.Prepare("INSERT OR IGNORE INTO node VALUES (?1, ?2, 1, ?3, ?3, 0)"));
  REQUIRE(node.BindText(1, uid).BindText(2, node_id).Bind(3, kNow - 1000).Run().ok());
  sqlite::Statement total = Must(
      db.Prepare("INSERT INTO total VALUES (?1, ?2, 'k', '/t', 'chat', 'p', 'm', 0, 1, 0, 0, 0, 0, 0, ?3, 0, ?2)"));
  REQUIRE(total.BindText(1, uid).Bind(2, at_ms / kHourMs).Bind(3, cost).Run().ok());
}

TEST_CASE("the stored hourly totals of another node count once, and their file is then deleted") {
  Node a("a");
  Node old("old");
  HourlyTotalsImport import = {a.path("usage_totals.db"), "uid of a", {"a"}};
  old.Serve({{kNow - 3 * kDayMs, 1}, {kNow - 2000, 10}});
  StoreTotal(import.path, "old", kNow - 3 * kDayMs, 1);
  StoreTotal(import.path, "old", kNow - 2000, 10);
  StoreTotal(import.path, "a", kNow - 2000, 1000);
  int64_t cost = 11;
  SECTION("it was removed") {}
  SECTION("it is upgraded") {
    import.members.insert("old");
    REQUIRE(ImportHourlyTotals(import, a.blocks(), kNow).ok());
    CHECK(a.Cost(kNow) == 0);
    a.Fetch(old, kNow);
    import.heard_before_ms = kNow;
  }
  SECTION("it is replaced within the hour") {
    old.Lose("traffic.db");
    old.Serve({{kNow - 500, 100}});
    cost = 111;
    a.Fetch(old, kNow);
  }
  for (int repeated = 0; repeated < 2; ++repeated) {
    REQUIRE(ImportHourlyTotals(import, a.blocks(), kNow).ok());
    CHECK(a.Cost(kNow) == cost);
    CHECK(absl::IsNotFound(sqlite::FileIdentity::OfPath(import.path).status()));
  }
  CHECK(a.Cost(kNow + 40 * kDayMs) == cost);
}

TEST_CASE("the stored hourly totals of a thousand former nodes all count") {
  Node a("a");
  const HourlyTotalsImport import = {a.path("usage_totals.db"), "uid of a", {"a"}};
  StoreTotal(import.path, "first", kNow - 2000, 1);
  REQUIRE(Must(schema::OpenTotals(import.path))
              .Execute("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 999) "
                       "INSERT INTO node SELECT i, 'old' || i, 1, as_of_ms, heard_ms, 0 FROM n, node;"
                       "INSERT INTO total SELECT uid, hour - 24 * (uid % 20), 'k', '/t', 'chat', 'p', 'm', 0, 1, 0, 0, "
                       "0, 0, 0, 1, 0, 1 FROM node, total WHERE node_id <> 'first'")
              .ok());
  REQUIRE(ImportHourlyTotals(import, a.blocks(), kNow).ok());
  CHECK(a.Cost(kNow) == 1000);
}

}  // namespace
}  // namespace aurora::traffic
