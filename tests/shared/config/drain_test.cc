#include "shared/config/drain.h"

#include <utility>

#include "tests/shared/config/support.h"
#include "tests/support/test.h"

namespace aurora::config {
namespace {

std::pair<double, double> DrainSeconds(const std::string& settings) {
  const auto loaded = LoadWith("[server]\n" + settings);
  REQUIRE(loaded.ok());
  const DrainTimeouts timeouts = DrainTimeoutsOf(*loaded);
  return {timeouts.alone.seconds(), timeouts.while_others_serve.seconds()};
}

}  // namespace

TEST_CASE("an unset drain timeout follows the supervisor's, but is long only while others serve") {
  CHECK(DrainSeconds("") == std::pair(120.0, 120.0));
  CHECK(DrainSeconds("stop_timeout = '660s'") == std::pair(120.0, 625.0));
  CHECK(DrainSeconds("stop_timeout = '60s'") == std::pair(25.0, 25.0));
  CHECK(DrainSeconds("stop_timeout = '10s'") == std::pair(0.0, 0.0));
}

TEST_CASE("a drain timeout that is set applies with and without other nodes") {
  CHECK(DrainSeconds("stop_timeout = '660s'\ndrain_timeout = '120s'") == std::pair(120.0, 120.0));
  CHECK(DrainSeconds("stop_timeout = '660s'\ndrain_timeout = '300s'") == std::pair(300.0, 300.0));
}

}  // namespace aurora::config
