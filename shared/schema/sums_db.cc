#include "shared/schema/sums_db.h"

#include <array>

#include "shared/schema/migrate.h"

namespace aurora::schema {
namespace {

constexpr std::array<std::string_view, 2> kSumsScripts = {R"sql(
CREATE TABLE block (
  id INTEGER PRIMARY KEY AUTOINCREMENT,
  day INTEGER NOT NULL,
  source TEXT NOT NULL,
  last_id INTEGER NOT NULL,
  requests INTEGER NOT NULL,
  stored_ms INTEGER NOT NULL,
  seq INTEGER,
  header BLOB NOT NULL
);
CREATE INDEX block_by_day ON block (day, source);
CREATE INDEX block_by_source ON block (source, last_id);
CREATE INDEX block_by_seq ON block (seq);
CREATE TABLE daily (id INTEGER PRIMARY KEY, cells BLOB NOT NULL);
CREATE TABLE hourly (id INTEGER PRIMARY KEY, cells BLOB NOT NULL);
CREATE TRIGGER block_deleted AFTER DELETE ON block BEGIN
  DELETE FROM daily WHERE id = old.id;
  DELETE FROM hourly WHERE id = old.id;
END;
CREATE TABLE meta (name TEXT PRIMARY KEY, value NOT NULL) WITHOUT ROWID;
)sql",
                                                          R"sql(
CREATE TABLE rollup (id INTEGER NOT NULL, level INTEGER NOT NULL, cells BLOB NOT NULL, UNIQUE (id, level));
CREATE TABLE week (
  first_day INTEGER NOT NULL,
  level INTEGER NOT NULL,
  block_ids TEXT NOT NULL,
  cells BLOB NOT NULL,
  UNIQUE (first_day, level)
);
CREATE TRIGGER rollups_deleted AFTER DELETE ON block BEGIN
  DELETE FROM rollup WHERE id = old.id;
END;
)sql"};

}  // namespace

absl::StatusOr<sqlite::Database> OpenSums(std::string_view path) {
  sqlite::Options options;
  options.synchronous = sqlite::Synchronous::kNormal;
  return OpenOwned(path, options, kSumsScripts);
}

absl::StatusOr<sqlite::Database> OpenSumsForRead(std::string_view path) {
  return OpenBeside(path, "", std::ssize(kSumsScripts));
}

}  // namespace aurora::schema
