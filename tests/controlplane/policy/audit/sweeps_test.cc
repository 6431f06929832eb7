// Which range of uids a hub asks for next.
#include "controlplane/policy/audit/sweeps.h"

#include "tests/support/test.h"

namespace aurora::audit {
namespace {

TEST_CASE("a poll asks for no range until a node's digest changes, and then for all ranges once") {
  Sweeps sweeps;
  CHECK(sweeps.Learn({"hub", false, 0, std::nullopt}, 0));
  CHECK_FALSE(sweeps.Next(false, 0).has_value());
  CHECK_FALSE(sweeps.Learn({"hub", false, 7, std::nullopt}, 0));
  CHECK(sweeps.Next(false, 0) == "");
  CHECK_FALSE(sweeps.Learn({"hub", false, 7, UidRange{"", "m"}}, 0));
  CHECK(sweeps.Next(false, 0) == "m");
  CHECK(sweeps.Learn({"hub", false, 7, UidRange{"m", ""}}, 0));
  CHECK(sweeps.Learn({"hub", false, 7, std::nullopt}, 4000));
  CHECK_FALSE(sweeps.Next(false, 4000).has_value());
}

TEST_CASE("a range counts only if it continues those that were fetched under the same digest") {
  Sweeps sweeps;
  CHECK_FALSE(sweeps.Learn({"hub", false, 7, UidRange{"m", ""}}, 0));
  CHECK_FALSE(sweeps.Learn({"hub", false, 7, UidRange{"", "m"}}, 0));
  CHECK_FALSE(sweeps.Learn({"hub", false, 7, UidRange{"", "c"}}, 0));
  CHECK(sweeps.Next(false, 0) == "m");
  CHECK_FALSE(sweeps.Learn({"hub", false, 8, UidRange{"m", ""}}, 0));
  CHECK(sweeps.Next(false, 0) == "");
}

TEST_CASE("the node that is furthest behind sets the range, unless it has stopped responding") {
  Sweeps sweeps;
  CHECK_FALSE(sweeps.Learn({"slow", false, 7, UidRange{"", "c"}}, 0));
  CHECK_FALSE(sweeps.Learn({"fast", false, 8, UidRange{"", "m"}}, 9000));
  CHECK(sweeps.Next(false, 9000) == "c");
  CHECK(sweeps.Next(false, 11'000) == "m");
}

TEST_CASE("each handover goes through all ranges, whatever polls and digests do meanwhile") {
  Sweeps sweeps;
  for (int handover = 0; handover < 2; ++handover) {
    CHECK(sweeps.Next(true, 0) == "");
    CHECK_FALSE(sweeps.Learn({"hub", true, 0, UidRange{"", "m"}}, 0));
    CHECK(sweeps.Learn({"hub", false, 7, UidRange{"", ""}}, 0));
    CHECK(sweeps.Next(true, 0) == "m");
    CHECK(sweeps.Learn({"hub", true, 7, UidRange{"m", ""}}, 0));
  }
}

}  // namespace
}  // namespace aurora::audit
