#include "controlplane/cluster/roster/clones.h"

#include "tests/support/test.h"

namespace aurora::roster {
namespace {

Instant AtSecond(int64_t second) {
  return Instant() + Duration::Seconds(second);
}

}  // namespace

TEST_CASE("two names with one uid are a clone only while both keep running") {
  const std::vector<RunningNode> nodes = {{"u", "n4", "b"}, {"v", "n2", "c"}, {"u", "n1", "a"}};
  Clones clones;
  clones.OnRunning(AtSecond(0), nodes);
  clones.OnRunning(AtSecond(3), nodes);
  CHECK(clones.Reasons(AtSecond(10)).empty());

  clones.OnRunning(AtSecond(10), nodes);
  REQUIRE(clones.Reasons(AtSecond(10)).size() == 1);
  CHECK(clones.Reasons(AtSecond(10)).front().starts_with("n1 at a and n4 at b have the same node uid"));
  CHECK(clones.Reasons(AtSecond(11) + kCloneMemory).empty());
}

TEST_CASE("two starts that take turns are a clone, and a node that keeps restarting is not") {
  Clones turns;
  Clones restarts;
  for (uint32_t i = 0; i < 20; ++i) {
    const RunningNode node{"u", "n1", i % 2 == 0 ? "a" : "b"};
    turns.OnHello(AtSecond(i), node, 1 + i % 2);
    restarts.OnHello(AtSecond(i), node, 1 + i);
  }
  CHECK(turns.Reasons(AtSecond(20)).size() == 1);
  CHECK(restarts.Reasons(AtSecond(20)).empty());
}

}  // namespace aurora::roster
