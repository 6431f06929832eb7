// Each request counts exactly once on every node, whatever happens to the node that served it.
#include <array>

#include "shared/base/rng.h"
#include "tests/controlplane/admin/usage/usage_node.h"
#include "tests/support/table_sizes.h"

namespace aurora::traffic {
namespace {

constexpr int64_t kLater = kNow + kFoldAfterMs + kDayMs;

// What a leaf would send for one request: opening two files for each leaf would take most of the time.
void AddLeafBlock(Node& hub, const std::string& leaf, int64_t cost, int64_t now) {
  sums::Cells cells;
  sums::Sums sums;
  sums.numbers[sums::kRequests] = 1;
  sums.numbers[sums::kCostNanoUsd] = cost;
  cells.Add({now / 1000 / sums::kDayS * sums::kDayS, {"key", "/team", "", "p", "m", ""}}, sums);
  v1::UsageBlockHeader header;
  Coverage coverage;
  coverage[leaf].Add({now * 1000 - 1, now * 1000});
  SetSpans(coverage, &header);
  header.set_requests(1);
  REQUIRE(hub.blocks().Add(header, cells.Encode(), false, now).ok());
}

TEST_CASE("sums outlast the log by 25 months, and a past day is one block") {
  Node a("a");
  for (int i = 0; i < 300; ++i) {
    a.Serve({{kNow + i * 1000}});
    a.Count(kNow + i * 1000);
  }
  CHECK(a.Number("SELECT COUNT(*) FROM block") <= 9);
  a.Count(kNow + kDayMs);
  CHECK(a.Number("SELECT COUNT(*) FROM block") == 1);
  const int64_t later = kNow + 761 * kDayMs;
  a.DeleteLogBefore(later);
  REQUIRE(a.blocks().Prune(later - 762 * kDayMs, later - 32 * kDayMs).ok());
  CHECK(a.Cost(later) == 300);
  CHECK(a.Number("SELECT COUNT(*) FROM hourly") == 0);
  REQUIRE(a.blocks().Prune(kNow + kDayMs, kNow + kDayMs).ok());
  CHECK(a.Number("SELECT (SELECT COUNT(*) FROM block) + (SELECT COUNT(*) FROM daily)") == 0);
}

TEST_CASE("a removed node stays in the sums, also at a node that came after it") {
  Node a("a");
  Node b("b");
  Node later("later");
  b.Serve({{kNow - 1, 5}});
  a.Fetch(b, kNow);
  later.Fetch(a, kNow + kOfferCopiesAfterMs);
  const Report report = later.Sum({}, kNow + 20'000, {&a});
  CHECK(report.total[sums::kCostNanoUsd] == 5);
  CHECK(report.nodes.back().node_id() == "b");
  CHECK(report.nodes.back().silent() == "it is no longer a member");
  CHECK(later.Cost(kNow + 20'000, {&a, &b}) == 5);
}

TEST_CASE("only new blocks are sent, a large one in pieces, and a restart sends none again") {
  Node a("a");
  Node b("b", 300);
  std::vector<Served> requests;
  requests.reserve(200);
  for (int i = 0; i < 200; ++i) {
    requests.push_back({kNow - (200 - i) * kHourMs / 4, 1, 0, "/team/" + std::to_string(i)});
  }
  b.Serve(requests);
  const size_t all = a.Fetch(b, kNow);
  CHECK(all > 3000);
  CHECK(a.Cost(kNow) == 200);
  b.Serve({{kNow + 1}});
  CHECK(a.Fetch(b, kNow + 5000) < 100);
  a.Restart();
  CHECK(a.Fetch(b, kNow + 60'000) == 0);
  CHECK(a.Cost(kNow + 60'000) == 201);
}

TEST_CASE("a node loses nothing and counts nothing twice when it loses files or changes its id") {
  Node a("a");
  Node b("b");
  b.Serve({{kNow - 40 * kDayMs, 1}, {kNow - kDayMs - 2000, 10}, {kNow - kDayMs, 100}, {kNow - 3000, 1000}});
  a.Fetch(b, kNow - 2000);
  SECTION("the sums, after the log has lost a part of a day") {
    b.DeleteLogBefore(kNow - kDayMs - 1000);
    b.Lose("usage_sums.db");
  }
  SECTION("the log") {
    b.Lose("traffic.db");
  }
  SECTION("the disk") {
    b.Lose("traffic.db");
    b.Lose("usage_sums.db");
  }
  SECTION("the id") {
    b.Restart("c");
  }
  b.Serve({{kNow - 1000, 10'000}});
  CHECK(a.Cost(kNow, {&b}) == 11'111);
  for (const int64_t now : {kNow, kNow + 20'000, kNow + kDayMs}) {
    a.Fetch(b, now);
    b.Fetch(a, now);
    CHECK(a.Cost(now) == 11'111);
    CHECK(a.Cost(now, {&b}) == 11'111);
  }
  CHECK(b.Cost(kNow + kDayMs, {&a}) == 11'111);
}

TEST_CASE("two single nodes of the same id bring their history into a cluster") {
  Node a("a");
  Node b("b");
  for (Node* node : {&a, &b}) {
    node->Lose("usage_sums.db");
    REQUIRE(node->blocks().Set("shared", 0).ok());
    node->Restart("local", false);
    node->Serve({{kNow - 2000}, {kNow - 1000}});
    node->Count(kNow);
  }
  a.Restart("a");
  b.Restart("b");
  a.Fetch(b, kNow);
  CHECK(a.Cost(kNow) == 4);
  CHECK(a.Sum({}, kNow, {&b}).nodes.size() == 2);
}

TEST_CASE("new prices count at once, and reach the copies") {
  Node a("a");
  Node b("b");
  b.Serve({{kNow - kDayMs, 1}, {kNow - 1, 1}});
  a.Fetch(b, kNow);
  b.DeleteLogBefore(kLater);
  b.Serve({{kNow - kDayMs, 7}, {kNow - 1, 7}});
  REQUIRE(b.own().Repriced(0, kNow).ok());
  CHECK(a.Cost(kNow, {&b}) == 14);
  CHECK(a.Cost(kNow) == 2);
  b.Restart();
  a.Fetch(b, kNow + 5000);
  CHECK(a.Cost(kNow + 5000) == 14);
  CHECK(a.Cost(kNow + 5000, {&b}) == 14);
}

TEST_CASE("a node that returns after its sums were folded adds only what they lack") {
  Node a("a");
  Node gone("gone");
  Node back("back");
  gone.Serve({{kNow - 3000, 1}});
  back.Serve({{kNow - 2000, 10}});
  a.Fetch(gone, kNow);
  a.Fetch(back, kNow);
  back.Serve({{kNow + 1000, 100}});
  back.Count(kNow + kDayMs);
  a.Fold({"a"}, kLater);
  CHECK(a.Number("SELECT COUNT(*) FROM block") == 1);
  CHECK(a.Cost(kLater, {&back}) == 111);
  a.Fetch(back, kLater);
  back.Fetch(a, kLater);
  CHECK(a.Cost(kLater) == 111);
  CHECK(a.Cost(kLater, {&back}) == 111);
  CHECK(back.Cost(kLater, {&a}) == 111);
}

TEST_CASE("hubs that fold different nodes at the same time lose none of them") {
  Node a("a");
  Node b("b");
  std::array<Node, 3> gone = {Node("x"), Node("y"), Node("z")};
  int64_t cost = 1;
  for (Node& node : gone) {
    node.Serve({{kNow - 1, std::exchange(cost, cost * 10)}});
    a.Fetch(node, kNow);
    b.Fetch(node, kNow);
  }
  a.Fold({"a", "b", "z"}, kLater);
  b.Fold({"a", "b", "y"}, kLater);
  for (int round = 0; round < 2; ++round) {
    a.Fetch(b, kLater + 20'000);
    b.Fetch(a, kLater + 20'000);
    CHECK(a.Cost(kLater) == 111);
    CHECK(b.Cost(kLater) == 111);
    a.Fold({"a", "b"}, kLater);
  }
  CHECK(b.Number("SELECT COUNT(*) FROM block") == 1);
}

TEST_CASE("a query and its report are no larger after 1000 departures than after 100, also before they are folded") {
  Node a("a");
  Node back("leaf-1000");
  back.Serve({{kNow - 2000, 1}});
  a.Fetch(back, kNow);
  const int64_t now = kNow + kHourMs;
  v1::GetUsageSummaryRequest request;
  request.mutable_since();
  REQUIRE(SetRange(now, 0, &request).ok());
  std::vector<std::pair<size_t, size_t>> sizes;
  for (int i = 1; i <= 1000; ++i) {
    AddLeafBlock(a, "leaf-" + std::to_string(1000 + i), 1, kNow + i);
    if (i == 100 || i == 1000) {
      const Report report = a.Sum(request, now);
      CHECK(report.total[sums::kCostNanoUsd] == i + 1);
      CHECK(report.nodes.back().node_id() == "leaf-" + std::to_string(1000 + i));
      sizes.emplace_back(Must(Summary::Begin(request, {a.sums_path(), {}, now}))->question().size(),
                         report.nodes.size());
    }
  }
  CHECK(sizes[0] == sizes[1]);
  // One that responds although the question does not name it must not count twice.
  const std::unique_ptr<Summary> summary = Must(Summary::Begin(request, {a.sums_path(), {}, now}));
  summary->AddResponse(back.id(), AnswerSummary(back.traffic_path(), back.own().state(), summary->question()));
  CHECK(Must(summary->Finish([](const std::string&) { return 0; })).total[sums::kCostNanoUsd] == 1001);
}

TEST_CASE("reports and polls hold the folded rows of members only, and still know a node that returns") {
  Node a("a");
  Node back("leaf-1");
  back.Serve({{kNow - 2000, 1}});
  a.Fetch(back, kNow);
  for (int i = 10; i < 110; ++i) {
    AddLeafBlock(a, "leaf-" + std::to_string(i), 1, kNow + i);
  }
  CHECK(Must(a.blocks().FoldedRows(back.id())).all().empty());
  a.Fold({"a"}, kLater);
  CHECK(Feed::CursorOf(Must(a.feed().Request(false, kLater)), back.id()).folded_id() == (kNow - 2000) * 1000);
  NodeIds members = {"a", "leaf-42"};
  const std::vector<Block> blocks = Must(FindWithSpansOf(a.blocks().db(), 0, &members));
  REQUIRE(blocks.size() == 1);
  CHECK(blocks[0].header.requests() == 101);
  CHECK(blocks[0].header.spans_size() == 1);
  CHECK(a.Cost(kLater, {&back}) == 101);

  v1::GetUsageSummaryRequest request;
  request.mutable_since();
  REQUIRE(SetRange(kLater, 0, &request).ok());
  const std::unique_ptr<Summary> summary = Must(Summary::Begin(request, {a.sums_path(), members, kLater}));
  summary->AddResponse(back.id(), AnswerSummary(back.traffic_path(), back.own().state(), summary->question()));
  CHECK(Must(summary->Finish([](const std::string&) { return 0; })).total[sums::kCostNanoUsd] == 101);
}

// Three hubs over ten days. Leaves join, serve and go, and now and then a hub is replaced by an empty one.
struct SizesAfterChurn {
  testing::TableSizes kept;
  testing::TableSizes expired;  // once those ten days are past the retention
};
SizesAfterChurn TableSizesAfter(int departures) {
  Rng rng(static_cast<uint64_t>(departures));
  std::vector<std::unique_ptr<Node>> hubs;
  int named = 0;
  const auto add_hub = [&] { hubs.push_back(std::make_unique<Node>("hub-" + std::to_string(++named))); };
  add_hub();
  add_hub();
  add_hub();
  const auto exchange = [&](int64_t now) {
    NodeIds members;
    for (const auto& hub : hubs) {
      members.insert(hub->id());
    }
    for (const auto& hub : hubs) {
      hub->feed().KeepOnly(members);
      hub->Fold(members, now);
      for (const auto& other : hubs) {
        if (other != hub) {
          hub->Fetch(*other, now);
        }
      }
    }
  };
  int64_t cost = 0;
  int64_t now = kNow;
  for (int i = 1; i <= departures; ++i) {
    now = kNow + 10 * kDayMs * i / departures;
    for (int uplink = 0; uplink < 2; ++uplink) {
      AddLeafBlock(*hubs[rng.Below(hubs.size())], "leaf-" + std::to_string(i), i, now);
    }
    cost += i;
    if (i % (departures / 20) == 0) {
      hubs.front()->Serve({{now, 1}});
      ++cost;
      exchange(now + kOfferCopiesAfterMs);
    }
    if (i % (departures / 5) == 0) {
      add_hub();
      hubs.back()->Fetch(*hubs.front(), now + kOfferCopiesAfterMs, true);
      hubs.erase(hubs.begin());
    }
  }
  for (int day = 1; day <= 4; ++day) {
    exchange(now + day * kDayMs);
  }
  for (const auto& hub : hubs) {
    CHECK(hub->Cost(now + 4 * kDayMs) == cost);
  }
  Blocks& blocks = hubs.back()->blocks();
  SizesAfterChurn sizes;
  sizes.kept = testing::SizesOfTables(blocks.db());
  CHECK(hubs.back()->Number("SELECT SUM(LENGTH(cells)) FROM daily") < 1500);
  // To count each node once, a day's block lists those that served on that day.
  CHECK(hubs.back()->Number("SELECT SUM(LENGTH(header)) FROM block") < 500 + 32 * departures);
  CHECK(Must(blocks.FoldedRows("leaf-1")).all().size() == 1);
  REQUIRE(blocks.Prune(now + kDayMs, now + kDayMs).ok());
  sizes.expired = testing::SizesOfTables(blocks.db());
  CHECK(Must(blocks.FoldedRows("leaf-1")).all().empty());
  return sizes;
}

TEST_CASE("1000 joins and departures leave no more rows than 100 do, and their spans end with their day") {
  constexpr int64_t kLargerSumsBytes = 100;
  const SizesAfterChurn few = TableSizesAfter(100);
  const SizesAfterChurn many = TableSizesAfter(1000);
  CHECK(few.kept.at("block").rows == 11);  // one for each day
  CHECK(testing::GrownTables(few.kept, many.kept, INT32_MAX).empty());
  CHECK(testing::GrownTables(few.kept, many.kept, kLargerSumsBytes) == testing::TableNames{"block"});
  CHECK(testing::GrownTables(few.expired, many.expired, 1).empty());
  CHECK(many.expired.at("block").rows == 0);
}

}  // namespace
}  // namespace aurora::traffic
