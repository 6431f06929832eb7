#include "controlplane/admin/sums/cells.h"

#include <set>

#include "controlplane/admin/sums/grouping.h"
#include "controlplane/admin/sums/intervals.h"
#include "controlplane/admin/sums/rollups.h"
#include "controlplane/admin/sums/words.h"
#include "shared/base/civil.h"
#include "shared/base/rng.h"
#include "tests/support/test.h"

namespace aurora::sums {
namespace {

constexpr int64_t kMarch = DaysFromCivil({2024, 3, 1}) * kDayS;

Sums Cost(int64_t nano_usd) {
  Sums sums;
  sums.numbers[kRequests] = 1;
  sums.numbers[kCostNanoUsd] = nano_usd;
  return sums;
}

std::string Sample() {
  Cells cells;
  cells.Add({kMarch - 1, {"k1", "/search/alice", "chat", "p", "m1", "fast", "ci,env:a"}}, Cost(1));
  cells.Add({kMarch, {"k2", "/search", "chat", "p", "m2", "", "ci,env:ab"}}, Cost(20));
  cells.Add({kMarch, {"k3", "/search/web/bob", "chat", "q", "m1", ""}, true}, Cost(300));
  cells.Add({kMarch, {"k4", "/searchlight", "chat", "q", "m1", ""}}, Cost(4000));
  return cells.Encode();
}

std::string Costs(std::string_view group_by, const Filter& filter = {}, const std::string& bytes = Sample()) {
  const absl::StatusOr<Grouping> grouping = Grouping::Parse(group_by, filter.path);
  if (!grouping.ok()) {
    return std::string(grouping.status().message());
  }
  Cells cells(grouping->selection());
  REQUIRE(cells.AddEncoded(bytes, filter).ok());
  std::string out;
  for (const auto& [values, sums] : grouping->Apply(cells)) {
    for (const std::string& value : values) {
      out += value + " ";
    }
    out += std::to_string(sums[kCostNanoUsd]) + "; ";
  }
  return out;
}

Filter Below(const std::string& path) {
  Filter filter;
  filter.path = path;
  return filter;
}

TEST_CASE("a team has the sums of all paths below it") {
  CHECK(Costs("team") == "/search 321; /searchlight 4000; ");
  CHECK(Costs("user_path") == "/search 20; /search/alice 1; /search/web/bob 300; /searchlight 4000; ");
  CHECK(Costs("subteam", Below("/search")) == "/search 20; /search/alice 1; /search/web 300; ");
  CHECK(Costs("path_tree") ==
        "/search 321; /search/alice 1; /search/web 300; /search/web/bob 300; /searchlight 4000; ");
  CHECK(Costs("path_tree", Below("/search/web")) == "/search/web 300; /search/web/bob 300; ");
}

TEST_CASE("a request counts for each of its tags, and a filter matches a whole tag") {
  CHECK(Costs("tag") == " 4300; ci 21; env:a 1; env:ab 20; ");
  Filter filter;
  filter.tag = "env:a";
  CHECK(Costs("tag,path_tree", filter) == "ci /search 1; ci /search/alice 1; env:a /search 1; env:a /search/alice 1; ");
}

TEST_CASE("grouping stops with the cell that exceeds the bound") {
  Cells cells;
  REQUIRE(cells.AddEncoded(Sample()).ok());
  CHECK(Grouping::Parse("tag", "")->Apply(cells, 1).size() == 2);
}

TEST_CASE("groupings combine, in the order given") {
  CHECK(Costs("team,month") == "/search 2024-02 1; /search 2024-03 320; /searchlight 2024-03 4000; ");
  CHECK(Costs("model,team") == "m1 /search 301; m1 /searchlight 4000; m2 /search 20; ");
  CHECK(Costs("user_path,team", Below("/search/web")) == "/search/web/bob /search 300; ");
  CHECK(Costs("month,hour,alias", Below("/search/alice")) == "2024-02 2024-02-29T23:00:00Z fast 1; ");
  CHECK(Costs("team,").starts_with("group_by: \"\" is unknown; allowed are model, provider"));
  CHECK(Costs("team,team").find("each once") != std::string::npos);
  CHECK(Costs("team,model,day,alias,provider,credential,metadata.a").find("at most 6") != std::string::npos);
  CHECK(Costs("metadata.a,metadata.a").find("each once") != std::string::npos);
  CHECK(Costs("metadata.").find("is unknown") != std::string::npos);
}

TEST_CASE("a report from its rollup equals the one from all cells") {
  std::vector<Filter> filters = {{}, Below("/"), Below("/search"), Below("/search/web"), {}, {}, {}, {}, {}};
  filters[4].key = "k3";
  filters[5].only_failed = true;
  filters[6].model = "q/m1";
  filters[7].provider = "p";
  filters[8].alias = "fast";
  filters.emplace_back().tag = "ci";
  std::set<Rollup> used;
  for (const Filter& filter : filters) {
    for (const char* const group_by :
         {"day", "provider,model", "alias,endpoint", "team,month", "subteam", "team,user_path", "path_tree",
          "auth_key,month", "auth_key,day", "user_path,model", "auth_key,model", "tag", "tag,auth_key"}) {
      const Selection selection = Grouping::Parse(group_by, filter.path)->selection();
      const Rollup rollup = CoarsestRollup(selection, filter);
      const std::optional<WeeklyRollup> weekly = WeeklyRollupFor(selection, filter);
      Cells coarser(weekly.has_value() ? SelectionOf(*weekly) : SelectionOf(rollup));
      REQUIRE(coarser.AddEncoded(Sample()).ok());
      CHECK(Costs(group_by, filter, coarser.Encode()) == Costs(group_by, filter));
      used.insert(rollup);
    }
  }
  CHECK(used.size() == 1 + kRollups.size());
}

TEST_CASE("a search needs all its words, in any order and case") {
  CHECK(Words(" ANN  web").AreIn("/web/ann@example.com"));
  CHECK(Words("émile").AreIn("/Web/ÉMILE"));
  CHECK(Words("").AreIn(""));
  CHECK(!Words("ann bob").AreIn("/web/ann"));
}

TEST_CASE("the values beyond the top ones are summed as one") {
  const Groups groups = {
      {{"mon", "a"}, Cost(1)}, {{"mon", "b"}, Cost(5)}, {{"mon", "c"}, Cost(2)}, {{"tue", "a"}, Cost(1)}};
  const Groups top = KeepTop(groups, 1, kCostNanoUsd);
  CHECK(top.size() == 3);
  CHECK(top.at({"mon", "b"})[kCostNanoUsd] == 5);
  CHECK(top.at({"mon", "(other)"})[kCostNanoUsd] == 3);
}

TEST_CASE("periods are whole days and months of UTC") {
  const auto days = [](std::string_view period, int64_t now_s) {
    const absl::StatusOr<TimeRange> range = ParsePeriod(period, now_s);
    return range.ok() ? std::pair((range->since_s - kMarch) / kDayS, (range->until_s - kMarch) / kDayS)
                      : std::pair<int64_t, int64_t>(0, 0);
  };
  using Days = std::pair<int64_t, int64_t>;
  CHECK(days("this_month", kMarch) == Days(0, 31));
  CHECK(days("this_month", kMarch - 1) == Days(-29, 0));
  CHECK(days("last_month", kMarch + 30 * kDayS) == Days(-29, 0));
  CHECK(days("last_month", kMarch - 40 * kDayS) == Days(-91, -60));
  CHECK(days("yesterday", kMarch + 5) == Days(-1, 0));
  CHECK(days("2024-04", 0) == Days(31, 61));
  for (const char* const bad : {"2024-13", "2024-00", "2024-4", "1969-12", "20x4-01", "month", ""}) {
    CHECK(!ParsePeriod(bad, kMarch).ok());
  }
}

TEST_CASE("a percentile is within a fifth of the true one, also after encoding") {
  Sums sums;
  for (int64_t ms = 1; ms <= 10'000; ++ms) {
    sums.latencies.Observe(ms * 1000);
  }
  Cells cells;
  cells.Add({}, sums);
  Cells twice;
  REQUIRE((twice.AddEncoded(cells.Encode()).ok() && twice.AddEncoded(cells.Encode()).ok()));
  twice.ForEach([](const Cell&, const Sums& read) {
    CHECK(std::abs(read.latencies.PercentileMs(0.5) - 5000) < 1000);
    CHECK(std::abs(read.latencies.PercentileMs(0.95) - 9500) < 1900);
  });
  CHECK(twice.size() == 1);
  CHECK(Latencies().PercentileMs(0.5) == 0);
}

TEST_CASE("sums saturate") {
  Sums sums = Cost(INT64_MAX - 1);
  sums.Add(Cost(5));
  CHECK(sums[kCostNanoUsd] == INT64_MAX);
}

TEST_CASE("intervals behave like a set of numbers") {
  Rng rng(7);
  for (int round = 0; round < 200; ++round) {
    Intervals intervals;
    std::set<int64_t> numbers;
    for (int i = 0; i < 6; ++i) {
      const auto after = static_cast<int64_t>(rng.Below(40));
      const int64_t last = after + static_cast<int64_t>(rng.Below(8));
      intervals.Add({after, last});
      for (int64_t id = after + 1; id <= last; ++id) {
        numbers.insert(id);
      }
    }
    Intervals gaps;
    for (const Interval gap : intervals.Gaps({5, 35})) {
      gaps.Add(gap);
    }
    for (int64_t id = 0; id < 50; ++id) {
      REQUIRE(intervals.Contains(id) == numbers.contains(id));
      REQUIRE(gaps.Contains(id) == (id > 5 && id <= 35 && !numbers.contains(id)));
    }
  }
}

TEST_CASE("truncated or changed bytes are an error or other cells, and encode again") {
  const std::string sample = Sample();
  CHECK(absl::IsDataLoss(Cells().AddEncoded(sample.substr(0, sample.size() - 1))));
  CHECK(absl::IsDataLoss(Cells().AddEncoded("")));
  Rng rng(3);
  for (int round = 0; round < 20'000; ++round) {
    std::string bytes = sample;
    for (int i = 0; i < 3; ++i) {
      bytes[rng.Below(bytes.size())] = static_cast<char>(rng.Below(256));
    }
    Cells cells;
    if (cells.AddEncoded(bytes).ok()) {
      REQUIRE(Cells().AddEncoded(cells.Encode()).ok());
    }
  }
}

}  // namespace
}  // namespace aurora::sums
