#include "dataplane/limits/driver/totals_file.h"

#include <memory>
#include <string>
#include <vector>

#include "dataplane/limits/ledger/calendar.h"
#include "tests/support/table_sizes.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::limits {
namespace {

// The row is what that hub has spent. Leaves have none.
TEST_CASE("a former hub keeps one row of each limit that it has counted, until the period ends") {
  constexpr int64_t kUnix = 1'767'571'200;
  constexpr int64_t kDayS = 86'400;
  const aurora::testing::TempDir dir;
  const std::unique_ptr<TotalsFile> file = TotalsFile::Open(dir.Path("limits.db")).value();
  sqlite::Database db = sqlite::Database::Open(dir.Path("limits.db"), {}).value();
  REQUIRE(file->Save({}, 1).ok());
  const aurora::testing::TableSizes before = aurora::testing::SizesOfTables(db);
  std::vector<quota::Total> totals;
  for (quota::NodeId hub = 1; hub <= 1000; ++hub) {
    totals.push_back({.limit = quota::MakeLimitId(256, quota::Window::kDay),
                      .period = quota::PeriodAt(quota::Window::kDay, kUnix),
                      .node = hub,
                      .units = 1});
  }
  REQUIRE(file->Save(totals, 2).ok());
  REQUIRE(file->Forget(kUnix + kDayS - 1).ok());
  CHECK(aurora::testing::GrownTables(before, aurora::testing::SizesOfTables(db)) ==
        aurora::testing::TableNames{"total"});
  REQUIRE(file->Forget(kUnix + kDayS).ok());
  CHECK(aurora::testing::GrownTables(before, aurora::testing::SizesOfTables(db)).empty());
}

}  // namespace
}  // namespace aurora::limits
