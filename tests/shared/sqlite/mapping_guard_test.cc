#include <unistd.h>

#include "shared/sqlite/database.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::sqlite {
namespace {

// Truncating the file raises the same signal as making it read-only, and needs no privileges.
TEST_CASE("a fault in the mapped file fails that database until it is opened again, and no other") {
  const aurora::testing::TempDir dir;
  Options options;
  options.create = true;
  absl::StatusOr<Database> other = Database::Open(dir.Path("other.db"), options);
  REQUIRE(other.ok());
  {
    absl::StatusOr<Database> db = Database::Open(dir.Path("a.db"), options);
    REQUIRE(db.ok());
    REQUIRE(db->Execute("CREATE TABLE t (n); INSERT INTO t VALUES (7)").ok());
    REQUIRE(::truncate(dir.Path("a.db-shm").c_str(), 0) == 0);
    CHECK(db->QueryInt64("SELECT n FROM t").status().message().find("became read-only") != std::string::npos);
    CHECK_FALSE(db->Execute("INSERT INTO t VALUES (8)").ok());
    CHECK(absl::IsDataLoss(db->CheckInPlace()));
    CHECK(other->Execute("CREATE TABLE t (n)").ok());
  }
  absl::StatusOr<Database> again = Database::Open(dir.Path("a.db"), options);
  REQUIRE(again.ok());
  CHECK(again->QueryInt64("SELECT SUM(n) FROM t").value_or(0) == 7);
}

}  // namespace
}  // namespace aurora::sqlite
