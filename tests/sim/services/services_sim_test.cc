#include "tests/sim/services/histories.h"
#include "tests/support/test.h"

namespace aurora::servicesim {
namespace {

TEST_CASE("usage, budgets and reverts are right after each known fault") {
  for (const auto& outcome : RunScenarios()) {
    INFO(outcome.first);
    CHECK(outcome.second == "");
  }
}

TEST_CASE("the invariants of the services hold in random histories") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const Outcome outcome = RunSeed(seed);
    CAPTURE(seed, outcome.trace);
    CHECK(outcome.violation == "");
  }
}

TEST_CASE("a clock that is ahead does not erase the record of a revert") {
  CHECK(RunSeed(3303).violation == "");
}

TEST_CASE("a seed always gives the same history") {
  const Outcome first = RunSeed(11);
  CHECK(RunSeed(11).trace == first.trace);
}

}  // namespace
}  // namespace aurora::servicesim
