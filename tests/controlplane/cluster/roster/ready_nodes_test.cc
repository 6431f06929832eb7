#include "controlplane/cluster/roster/ready_nodes.h"

#include "tests/support/test.h"

namespace aurora::roster {

TEST_CASE("a substitute is another uncordoned node of the region") {
  const std::vector<ReadyNode> ready = {{"a", "eu"}, {"b", "eu", true}, {"c", "us"}};
  CHECK(HasSubstitute(ready, "b", "eu"));
  CHECK(!HasSubstitute(ready, "a", "eu"));
  CHECK(HasSubstitute(ready, "a", std::nullopt));
}

TEST_CASE("a hub's sample gives each leaf the same result as the whole list") {
  for (unsigned cordons = 0; cordons < 256; ++cordons) {
    std::vector<ReadyNode> ready(8);
    for (unsigned i = 0; i < 8; ++i) {
      ready[i] = {std::to_string(i), i < 5 ? "eu" : "us", (cordons >> i & 1U) != 0};
    }

    const std::vector<ReadyNode> sample = SampleByRegion(ready);
    REQUIRE(sample.size() == 4);
    for (const ReadyNode& node : ready) {
      CHECK(HasSubstitute(sample, node.node_id, node.region) == HasSubstitute(ready, node.node_id, node.region));
      CHECK(HasSubstitute(sample, node.node_id, std::nullopt) == HasSubstitute(ready, node.node_id, std::nullopt));
    }
  }
}

}  // namespace aurora::roster
