#include "shared/sqlite/scrubber.h"

#include <fstream>
#include <sstream>
#include <string>

#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::sqlite {
namespace {

bool FileHasPrivateText(const std::string& path) {
  std::stringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  return bytes.view().contains("private");
}

TEST_CASE("scrubbing removes the copies that secure_delete leaves, while another connection adds rows") {
  const testing::TempDir dir;
  const std::string path = dir.Path("scrubbed.db");
  Database db = Database::Open(path, {.create = true, .vfs = ""}).value();
  // Rows that are inserted out of order make SQLite rebuild pages. The file is larger than one step.
  REQUIRE(db.Execute(R"sql(
    PRAGMA secure_delete=ON;
    CREATE TABLE t (id INTEGER PRIMARY KEY, text TEXT);
    WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 30000)
    INSERT INTO t SELECT i * 7919 % 30011, iif(i % 2, 'private', 'public') || printf('%.*c', i * i % 601, '.') FROM n;
    DELETE FROM t WHERE text LIKE 'private%';
    PRAGMA wal_checkpoint(TRUNCATE);
  )sql")
              .ok());
  REQUIRE(FileHasPrivateText(path));
  const int64_t bytes = db.QueryInt64("SELECT sum(length(text)) FROM t").value();

  Database other = Database::Open(path, {}).value();
  Scrubber scrubber;
  int64_t added = 0;
  while (!scrubber.Step(db).value()) {
    REQUIRE(other.Execute("INSERT INTO t VALUES (NULL, 'x')").ok());
    REQUIRE(++added < 100);
  }
  CHECK(added > 1);
  CHECK(db.QueryInt64("SELECT sum(length(text)) FROM t").value() == bytes + added);
  CHECK(db.QueryInt64("SELECT count(*) FROM pragma_integrity_check WHERE integrity_check <> 'ok'").value() == 0);

  // No cached page brings a copy back.
  REQUIRE(db.Execute("UPDATE t SET text = upper(text)").ok());
  CHECK(!FileHasPrivateText(path));
  CHECK(!FileHasPrivateText(path + "-wal"));
}

}  // namespace
}  // namespace aurora::sqlite
