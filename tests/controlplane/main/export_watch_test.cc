#include "controlplane/main/export_watch.h"

#include <vector>

#include "tests/support/test.h"

namespace aurora::node {
namespace {

TEST_CASE("an export is stalled after a minute, and a restart of the data plane is no recovery") {
  ExportWatch watch;
  std::vector<int64_t> changes;
  for (int64_t now_s = 1005; now_s < 1300; ++now_s) {
    const bool restarts = now_s >= 1100 && now_s < 1106;
    if (watch.Update(restarts || now_s > 1200 ? 0 : 1000, now_s)) {
      changes.push_back(now_s);
    }
  }
  CHECK(changes == std::vector<int64_t>{1060, 1210});
}

TEST_CASE("an export that catches up on an old backlog is not stalled") {
  ExportWatch watch;
  for (int64_t second = 1; second < 300; ++second) {
    REQUIRE_FALSE(watch.Update(100 * second, 86'400 + second));
  }
}

}  // namespace
}  // namespace aurora::node
