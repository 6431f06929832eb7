// A closed day names no node, and still counts each request exactly once.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "shared/base/rng.h"
#include "tests/controlplane/admin/usage/usage_node.h"

namespace aurora::traffic {
namespace {

constexpr int64_t kClosing = kNow + kCloseAfterMinMs + kDayMs;
constexpr int64_t kAfterClosing = kClosing + kDayMs;

int64_t ClosedDays(Node& node) {
  return node.Number("SELECT COUNT(*) FROM block WHERE source = '*'");
}

// Both serve on the first day and on the day when that is closed. Their logs keep all rows.
struct TwoHubs {
  TwoHubs() {
    a.Serve({{kNow - 1000, 1}});
    b.Serve({{kNow - 1000, 10}});
    Exchange(kNow);
  }
  void Exchange(int64_t now_ms) {
    a.Fetch(b, now_ms, true);
    b.Fetch(a, now_ms, true);
  }
  void Age() {
    a.Serve({{kClosing - 1000, 0}});
    b.Serve({{kClosing - 1000, 0}});
    Exchange(kClosing);
  }
  void Close() {
    Age();
    a.Fold({"a", "b"}, kClosing);
    Exchange(kClosing);
    REQUIRE(ClosedDays(b) == 1);
  }
  void CheckCost(int64_t cost, std::vector<Node*> others = {}) {
    CHECK(a.Cost(kAfterClosing) == cost);
    CHECK(b.Cost(kAfterClosing) == cost);
    others.push_back(&b);
    CHECK(a.Cost(kAfterClosing, others) == cost);
  }

  Node a{"a"};
  Node b{"b"};
};

TEST_CASE_METHOD(TwoHubs, "a closed day is one block, and rows that are still in a log do not count again") {
  Close();
  b.Count(kAfterClosing);
  CHECK(b.Number("SELECT COUNT(*) FROM block WHERE day = " + std::to_string(kNow / kDayMs)) == 1);
  CheckCost(11);
  v1::GetUsageSummaryRequest request;
  request.mutable_since();
  CHECK(a.Sum(request, kAfterClosing, {&b}).nodes.size() == 2);
  b.Lose("usage_sums.db");
  Exchange(kAfterClosing);
  CheckCost(11);
}

TEST_CASE_METHOD(TwoHubs, "a node that returns after its day was closed does not count twice") {
  Node back("back");
  back.Serve({{kNow - 1000, 100}});
  a.Fetch(back, kNow);
  Close();
  back.Serve({{kClosing, 1000}});
  CHECK(a.Cost(kAfterClosing, {&back}) == 1111);
  a.Fetch(back, kAfterClosing);
  Exchange(kAfterClosing);
  CheckCost(1111, {&back});
  back.Fetch(a, kAfterClosing, true);
  CHECK(back.Cost(kAfterClosing, {&a, &b}) == 1111);
}

TEST_CASE_METHOD(TwoHubs, "a hub that closes a day of which it lacks a part takes nothing from the others") {
  Node gone("gone");
  gone.Serve({{kNow - 1000, 100}});
  Age();
  b.Fetch(gone, kNow);
  a.Fold({"a", "b"}, kClosing);
  REQUIRE(ClosedDays(a) == 1);
  Exchange(kClosing);
  CHECK(b.Cost(kClosing) == 111);
  b.Fold({"a", "b"}, kClosing);
  Exchange(kAfterClosing);
  CheckCost(111);
}

TEST_CASE_METHOD(TwoHubs, "a single node brings its history into days that the cluster has closed") {
  Node single("single");
  REQUIRE(single.blocks().Set("shared", 0).ok());
  single.Restart("local", false);
  single.Serve({{kNow - 1000, 100}, {kClosing - 1000, 1000}});
  single.Count(kClosing);
  single.Fold({"local"}, kAfterClosing);
  CHECK(ClosedDays(single) == 0);
  Close();
  single.Restart("single");
  a.Fetch(single, kClosing);
  SECTION("it stays") {}
  SECTION("it loses its sums, and counts its log again") {
    single.Lose("usage_sums.db");
    single.Count(kClosing);
  }
  single.Fetch(a, kClosing, true);
  Exchange(kAfterClosing);
  CheckCost(1111, {&single});
  CHECK(single.Cost(kAfterClosing, {&a, &b}) == 1111);
  a.Fold({"a", "b"}, kAfterClosing + kFoldAfterMs);
  Exchange(kAfterClosing + kFoldAfterMs);
  CHECK(b.Number("SELECT COUNT(*) FROM block WHERE source = 'single'") == 0);
  CheckCost(1111);
}

TEST_CASE_METHOD(TwoHubs, "a wrong clock closes no day") {
  a.Serve({{kClosing, 0}});
  a.Count(kClosing);
  a.Fold({"a", "b"}, kAfterClosing);
  CHECK(ClosedDays(a) == 0);
  Node ahead("ahead");
  ahead.Serve({{kClosing, 0}});
  a.Fetch(ahead, kClosing);
  a.Fold({"a", "b", "ahead"}, kAfterClosing);
  REQUIRE(ClosedDays(a) == 1);
  b.Fetch(a, kNow + 1000, true);
  CHECK(ClosedDays(b) == 0);
}

// Three hubs, of which any may be cut off for some days or replaced, and leaves that go and return.
class ChurningCluster {
 public:
  explicit ChurningCluster(uint64_t seed) : rng_(seed) {
    for (int i = 0; i < 3; ++i) {
      hubs_.push_back(NewNode());
    }
  }

  void PassDay(int64_t now, bool faults) {
    if (faults && rng_.Below(4) == 0) {
      leaves_.push_back(NewNode());
    }
    if (!faults || rng_.Below(3) == 0) {
      cut_off_ = faults ? rng_.Below(6) : hubs_.size();
    }
    Node* const leaf = leaves_.empty() ? nullptr : leaves_[rng_.Below(leaves_.size())].get();
    if (leaf != nullptr) {
      // It first learns what was folded of it, as at the first poll after a start.
      hubs_[0]->Fetch(*leaf, now);
      hubs_[0]->Fetch(*leaf, now);
      Serve(*leaf, now);
      hubs_[0]->Fetch(*leaf, now);
    }
    Serve(*hubs_[rng_.Below(hubs_.size())], now);
    Exchange(now, leaf);
    if (faults && cut_off_ >= hubs_.size() && rng_.Below(10) == 0) {
      hubs_.push_back(NewNode());
      hubs_.back()->Fetch(*hubs_.front(), now, true);
      hubs_.erase(hubs_.begin());
    }
  }

  void Check(int64_t now) {
    for (const auto& hub : hubs_) {
      CHECK(hub->Cost(now) == cost_);
      CHECK(ClosedDays(*hub) >= 20);
    }
  }

 private:
  std::unique_ptr<Node> NewNode() { return std::make_unique<Node>("n" + std::to_string(++named_)); }
  void Serve(Node& node, int64_t now) {
    const auto cost = static_cast<int64_t>(1 + rng_.Below(1'000'000));
    node.Serve({{now, cost}});
    node.Count(now);
    cost_ += cost;
  }
  void Exchange(int64_t now, const Node* leaf) {
    NodeIds members = {leaf == nullptr ? "" : leaf->id()};
    for (const auto& hub : hubs_) {
      members.insert(hub->id());
    }
    for (size_t i = 0; i < hubs_.size(); ++i) {
      hubs_[i]->Fold(members, now);
      hubs_[i]->feed().Rewind();
      for (size_t j = 0; j < hubs_.size(); ++j) {
        if (i != j && i != cut_off_ && j != cut_off_) {
          hubs_[i]->Fetch(*hubs_[j], now, true);
        }
      }
    }
  }

  Rng rng_;
  std::vector<std::unique_ptr<Node>> hubs_;
  std::vector<std::unique_ptr<Node>> leaves_;
  size_t cut_off_ = 3;
  int named_ = 0;
  int64_t cost_ = 0;
};

TEST_CASE("two months of partitions, replaced hubs and returning leaves lose nothing and count nothing twice") {
  const uint64_t seed = GENERATE(range(uint64_t{1}, uint64_t{5}));
  CAPTURE(seed);
  ChurningCluster cluster(seed);
  constexpr int kDays = 64;
  for (int day = 0; day < kDays; ++day) {
    cluster.PassDay(kNow + day * kDayMs, day < kDays - 4);
  }
  cluster.Check(kNow + kDays * kDayMs);
}

}  // namespace
}  // namespace aurora::traffic
