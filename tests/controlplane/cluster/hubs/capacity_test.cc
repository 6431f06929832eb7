#include "controlplane/cluster/hubs/capacity.h"

#include "tests/support/test.h"

namespace aurora::hubs {
namespace {

struct RegionSize {
  size_t hubs = 0;
  size_t leaves = 0;
};

// Each region also has a witness, which takes no leaves.
std::string WarningsFor(const std::vector<RegionSize>& regions) {
  std::vector<Node> nodes;
  for (uint32_t region = 0; region < regions.size(); ++region) {
    for (size_t i = 0; i <= regions[region].hubs + regions[region].leaves; ++i) {
      Node& node = nodes.emplace_back();
      node.region = region;
      node.member = true;
      node.witness = i == 0;
      node.leaf = i > regions[region].hubs;
    }
  }

  std::string all;
  for (const std::string& warning : CapacityWarnings(nodes, {{0, "eu"}, {1, "us"}})) {
    all += warning;
  }
  return all;
}

}  // namespace

TEST_CASE("a region is reported when its hubs lack two places for each leaf") {
  CHECK(WarningsFor({{3, 384}, {2, 256}}).empty());
  CHECK(WarningsFor({{1, 256}}).empty());
  CHECK(WarningsFor({{3, 384}, {1, 256}}).starts_with("the cluster has 640 leaves, but its hubs can take 512"));
  CHECK(WarningsFor({{3, 385}, {3, 0}}).starts_with("the region eu has 385 leaves, but its hubs can take 384"));
  CHECK(WarningsFor({{3, 0}, {1, 257}}).starts_with("the region us has 257 leaves, but its hubs can take 256"));
}

TEST_CASE("the leaves of a region without hubs count against all hubs") {
  CHECK(WarningsFor({{3, 300}, {0, 84}}).empty());
  CHECK(WarningsFor({{3, 300}, {0, 85}}).starts_with("the cluster has 385 leaves"));
}

}  // namespace aurora::hubs
