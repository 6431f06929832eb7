#include "tests/sim/quota/world.h"
#include "tests/support/sanitized.h"
#include "tests/support/test.h"

namespace aurora::quotasim {
namespace {

constexpr uint64_t kSeeds = testing::kSanitized ? 40 : 300;

TEST_CASE("no history of faults breaks a law of the limits", "[long]") {
  Tally total;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    World world(seed, Mutant::kNone);
    INFO("replay: quota-sim --seeds 1 --seed " << seed);
    const bool held = world.Run();
    INFO(world.failure() << "\n" << world.Describe());
    REQUIRE(held);
    total.at_limit += world.tally().at_limit;
    total.restarts += world.tally().restarts;
    total.joins += world.tally().joins;
  }
  CHECK(total.at_limit > kSeeds / 3);  // the histories do reach what they are about
  CHECK(total.restarts > kSeeds / 6);
  CHECK(total.joins > kSeeds / 8);
}

TEST_CASE("the hand-written histories of limits hold") {
  for (const auto& [name, what] : RunScenarios(Mutant::kNone)) {
    INFO(name);
    CHECK(what == "");
  }
}

}  // namespace
}  // namespace aurora::quotasim
