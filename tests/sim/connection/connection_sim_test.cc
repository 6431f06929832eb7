#include "tests/sim/connection/world.h"
#include "tests/support/sanitized.h"
#include "tests/support/test.h"

namespace aurora::connsim {
namespace {

constexpr uint64_t kSeeds = testing::kSanitized ? 1000 : 4000;

TEST_CASE("no history of a client connection breaks an invariant, and every kind of situation occurs", "[long]") {
  Coverage coverage;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    INFO("replay: connection-sim --seeds 1 --seed " << seed);
    for (const Violation& violation : RunSeed(seed, false, coverage)) {
      FAIL("invariant " << violation.invariant << ": " << violation.what);
    }
  }
  REQUIRE_FALSE(coverage.counters().empty());
  for (const Coverage::Counter& counter : coverage.counters()) {
    INFO(counter.name);
    CHECK(counter.count >= kSeeds / 1000);
  }
}

TEST_CASE("no history about access breaks an invariant, and every kind of situation occurs") {
  Coverage coverage;
  for (uint64_t seed = 1; seed <= 1200; ++seed) {
    if (!HasAccessHistory(seed)) {
      continue;
    }
    INFO("replay: connection-sim --seeds 1 --seed " << seed);
    for (const Violation& violation : RunAccessHistory(seed, false, coverage)) {
      FAIL("invariant " << violation.invariant << ": " << violation.what);
    }
  }
  REQUIRE_FALSE(coverage.counters().empty());
  for (const Coverage::Counter& counter : coverage.counters()) {
    INFO(counter.name);
    CHECK(counter.count >= 3);
  }
}

TEST_CASE("a seed of the connection simulator gives the same history again") {
  Coverage first;
  Coverage second;
  for (Coverage* const coverage : {&first, &second}) {
    for (uint64_t seed = 1; seed <= 30; ++seed) {
      RunSeed(seed, false, *coverage);
    }
  }
  const std::vector<Coverage::Counter> expected = first.counters();
  const std::vector<Coverage::Counter> repeated = second.counters();
  for (size_t i = 0; i < expected.size(); ++i) {
    INFO(expected[i].name);
    CHECK(expected[i].count == repeated[i].count);
  }
}

}  // namespace
}  // namespace aurora::connsim
