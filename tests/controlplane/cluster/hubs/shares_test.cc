// How the hubs are divided among regions.
#include "controlplane/cluster/hubs/shares.h"

#include "controlplane/cluster/hubs/plan.h"
#include "shared/base/rng.h"
#include "tests/controlplane/cluster/hubs/regions.h"
#include "tests/support/test.h"

namespace aurora::hubs {
namespace {

std::vector<RegionCount> CountsOf(const Sizes& sizes, const Sizes& held = {}) {
  std::vector<RegionCount> counts;
  for (size_t i = 0; i < sizes.size(); ++i) {
    counts.push_back({.nodes = sizes[i], .eligible = sizes[i], .held = held.empty() ? 0 : held[i]});
  }
  return counts;
}

Sizes SharesOf(const Sizes& sizes, const Sizes& held = {}) {
  return SharesBySize(CountsOf(sizes, held), /*witnesses=*/0);
}

Sizes RandomSizes(Rng& rng, size_t regions, size_t most) {
  Sizes sizes(regions);
  std::ranges::generate(sizes, [&] { return 1 + rng.Below(1 + rng.Below(most)); });
  return sizes;
}

bool AreEqual(const Plan& a, const Plan& b) {
  return a.promote == b.promote && a.urgent == b.urgent && a.demote == b.demote;
}

// Changes the roles until the plan is empty. Fails if a node has to change twice.
void FollowPlan(std::vector<Node>& nodes) {
  std::set<std::string> changed;
  for (Plan plan = MakePlan(nodes, true); !AreEqual(plan, {}); plan = MakePlan(nodes, true)) {
    for (Node& node : nodes) {
      if (plan.promote.contains(node.uid) || plan.demote.contains(node.uid)) {
        REQUIRE(changed.insert(node.uid).second);
        node.leaf = !node.leaf;
      }
    }
  }
}

}  // namespace

TEST_CASE("many regions get all sixteen hubs: one each, then what their leaves need, then a second and a third") {
  CHECK(SharesOf(kTenRegions) == kHubsOfTenRegions);
  CHECK(SharesOf({10, 25, 50, 60, 80, 120, 200, 400}) == Sizes{1, 1, 2, 2, 2, 2, 2, 4});
  CHECK(SharesOf({400, 200, 120, 80, 60, 50}) == Sizes{4, 3, 3, 2, 2, 2});
  CHECK(SharesOf({1, 1, 1, 2, 2, 200}) == Sizes{1, 1, 1, 2, 2, 6});
}

TEST_CASE("scarce hubs go to the region with the most nodes for each hub") {
  CHECK(SharesOf({300, 1000, 9, 9, 9, 9, 9, 9, 9, 9, 9}) == Sizes{2, 5, 1, 1, 1, 1, 1, 1, 1, 1, 1});
}

TEST_CASE("of more than sixteen regions the largest have a hub") {
  Sizes sizes(17, 5);
  sizes[3] = 4;
  Sizes expected(17, 1);
  expected[3] = 0;
  CHECK(SharesOf(sizes) == expected);
}

TEST_CASE("one of five regions gives up its third hub only to a region that is short of hubs") {
  CHECK(SharesOf({20, 20, 20, 10, 20}) == Sizes{3, 3, 3, 3, 3});
  CHECK(SharesOf({70, 20, 20, 10, 600}) == Sizes{3, 3, 3, 2, 5});
}

TEST_CASE("a region keeps a hub against one that is a little larger, but not against one that is much larger") {
  const Sizes held = {3, 3, 3, 3, 2, 2};
  CHECK(SharesOf({99, 99, 99, 80, 97, 20}, held) == held);
  CHECK(SharesOf({99, 99, 99, 80, 99, 20}, held) == Sizes{3, 3, 3, 2, 3, 2});
}

TEST_CASE("one of five regions keeps its further hub when it falls just below 64 nodes") {
  CHECK(SharesOf({63, 100, 9, 9, 9}, {4, 3, 3, 3, 3}) == Sizes{4, 3, 3, 3, 3});
  CHECK(SharesOf({47, 100, 9, 9, 9}, {4, 3, 3, 3, 3}) == Sizes{3, 4, 3, 3, 3});
}

TEST_CASE("witnesses and hubs that never step down take places, but not the last one of a region") {
  std::vector<Node> nodes = MakeRegions(kTenRegions, {4, 2, 1, 1, 1, 1, 1, 1, 1, 3});
  nodes[990].fixed = nodes[991].fixed = nodes[992].fixed = true;
  CHECK(AreEqual(MakePlan(nodes, true), {}));

  nodes[993].leaf = false;
  nodes[993].fixed = nodes[993].witness = true;
  CHECK(MakePlan(nodes, true).demote.size() == 1);

  std::vector<RegionCount> counts = CountsOf({20, 9, 9, 9, 9, 9});
  counts[0].fixed = kHubsMax;
  CHECK(SharesBySize(counts, /*witnesses=*/0) == Sizes{16, 1, 1, 1, 1, 1});
}

TEST_CASE("among many regions only a region without a hub promotes a leaf at once") {
  const std::vector<Node> nodes = MakeRegions(kTenRegions, {0, 1, 1, 1, 1, 1, 1, 1, 1, 1});
  const Plan plan = MakePlan(nodes, true);
  CHECK(plan.promote.size() == 7);
  CHECK(plan.urgent == decltype(plan.urgent){"n0"});
}

TEST_CASE("hubs give their places to another region one at a time, unless the mesh is nearly full") {
  CHECK(MakePlan(MakeRegions(kTenRegions, {1, 1, 1, 1, 1, 1, 1, 3, 3, 3}), true).demote.size() == 1);
  CHECK(MakePlan(MakeRegions({900, 20, 20, 20, 20}, {4, 3, 3, 3, 3}), true).demote.size() == 1);
  CHECK(MakePlan(MakeRegions(kTenRegions, {4, 4, 4, 4, 4, 3, 3, 2, 2, 2}), true).demote.size() == 4);
}

TEST_CASE("from any roles the plan is reached without a node changing twice, and leaves no region without a hub") {
  Rng rng(3);
  for (int i = 0; i < 300; ++i) {
    const size_t regions = 1 + rng.Below(20);
    std::vector<Node> nodes = MakeRegions(RandomSizes(rng, regions, 1 + rng.Below(500)), RandomSizes(rng, regions, 5));
    for (Node& node : nodes) {
      node.witness = !node.leaf && rng.Below(20) == 0;
      node.fixed = node.witness || rng.Below(10) == 0;
    }

    CAPTURE(i);
    FollowPlan(nodes);
    const Sizes hubs = HubsByRegion(nodes);
    const auto lacks_hub = [&hubs](const Node& node) { return !node.fixed && hubs[node.region] == 0; };
    REQUIRE((regions > kHubsMax || std::ranges::none_of(nodes, lacks_hub)));
  }
}

}  // namespace aurora::hubs
