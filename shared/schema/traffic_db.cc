#include "shared/schema/traffic_db.h"

#include <array>
#include <string>

#include "shared/base/status.h"
#include "shared/schema/migrate.h"
#include "shared/schema/usage_table.h"

namespace aurora::schema {
namespace {

constexpr std::string_view kVersion1 = R"sql(
CREATE TABLE usage (
  id INTEGER PRIMARY KEY AUTOINCREMENT,
  request_id TEXT NOT NULL,
  started_at_us INTEGER NOT NULL,
  auth_key_id TEXT NOT NULL,
  auth_key_name TEXT NOT NULL,
  user_path TEXT NOT NULL,
  endpoint TEXT NOT NULL,
  provider TEXT NOT NULL,
  model TEXT NOT NULL,
  status INTEGER NOT NULL,
  outcome TEXT NOT NULL,
  stream INTEGER NOT NULL,
  input_tokens INTEGER NOT NULL,
  output_tokens INTEGER NOT NULL,
  cached_input_tokens INTEGER NOT NULL,
  cache_creation_input_tokens INTEGER NOT NULL,
  reasoning_tokens INTEGER NOT NULL,
  latency_us INTEGER NOT NULL,
  time_to_first_token_us INTEGER NOT NULL,
  node_id TEXT NOT NULL,
  term INTEGER NOT NULL,
  attempts INTEGER NOT NULL
);
CREATE INDEX usage_by_time ON usage (started_at_us);
CREATE INDEX usage_by_key ON usage (auth_key_id, started_at_us);
CREATE TABLE discovered_model (
  provider TEXT NOT NULL,
  model TEXT NOT NULL,
  fetched_at_ms INTEGER NOT NULL,
  PRIMARY KEY (provider, model)
) WITHOUT ROWID;
CREATE TABLE counter (name TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;
CREATE TABLE request_audit (
  id INTEGER PRIMARY KEY AUTOINCREMENT,
  started_at_us INTEGER NOT NULL,
  request_id TEXT NOT NULL,
  event TEXT NOT NULL,
  detail TEXT NOT NULL
);
CREATE INDEX request_audit_by_time ON request_audit (started_at_us);
)sql";

// Ids are times, which replaces an index. Constraints are left out, because there is only one writer. Each request
// writes a row, so a cheaper row makes requests cheaper.
constexpr std::string_view kVersion2 = R"sql(
CREATE TABLE usage_2 (
  id INTEGER PRIMARY KEY,
  request_id TEXT,
  started_at_us INTEGER,
  auth_key_id TEXT,
  auth_key_name TEXT,
  user_path TEXT,
  endpoint TEXT,
  provider TEXT,
  model TEXT,
  status INTEGER,
  outcome TEXT,
  stream INTEGER,
  input_tokens INTEGER,
  output_tokens INTEGER,
  cached_input_tokens INTEGER,
  cache_creation_input_tokens INTEGER,
  reasoning_tokens INTEGER,
  latency_us INTEGER,
  time_to_first_token_us INTEGER,
  node_id TEXT,
  term INTEGER,
  attempts INTEGER
);
INSERT INTO usage_2
  SELECT MAX(started_at_us + latency_us) OVER (ORDER BY id) + id, request_id, started_at_us,
         auth_key_id, auth_key_name, user_path, endpoint, provider, model, status, outcome, stream,
         input_tokens, output_tokens, cached_input_tokens, cache_creation_input_tokens,
         reasoning_tokens, latency_us, time_to_first_token_us, node_id, term, attempts
  FROM usage ORDER BY id;
DROP TABLE usage;
ALTER TABLE usage_2 RENAME TO usage;
)sql";

// Many rows are packed into one blob, because most of a row's cost was SQLite's work for each row and column. Existing
// rows stay unchanged until they are deleted.
constexpr std::string_view kVersion3 = R"sql(
ALTER TABLE usage RENAME TO usage_row;
CREATE TABLE usage_batch (
  last_id INTEGER PRIMARY KEY,
  first_id INTEGER NOT NULL,
  newest_start_us INTEGER NOT NULL,
  row_count INTEGER NOT NULL,
  data BLOB NOT NULL
);
)sql";

// Tables added since version 3 was released. They do not change the version, so that the released program still opens
// the file.
constexpr std::string_view kTrafficAdditions = R"sql(
CREATE TABLE IF NOT EXISTS discovery_error (provider TEXT PRIMARY KEY, error TEXT NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS usage_run (first_id INTEGER PRIMARY KEY);
CREATE TABLE IF NOT EXISTS request_text (
  id INTEGER PRIMARY KEY,
  at_us INTEGER NOT NULL,
  bytes INTEGER NOT NULL,
  request_id TEXT NOT NULL,
  request TEXT NOT NULL,
  answer TEXT NOT NULL
);
CREATE INDEX IF NOT EXISTS request_text_by_request ON request_text (request_id);
CREATE TABLE IF NOT EXISTS unpriced_model (provider TEXT NOT NULL, model TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS listed_retirement (provider TEXT, model TEXT, retires_at_s INTEGER, successor TEXT);
CREATE TABLE IF NOT EXISTS erasure (id TEXT PRIMARY KEY, value BLOB NOT NULL, finished INTEGER NOT NULL);
CREATE TABLE IF NOT EXISTS pending_charge (token INTEGER PRIMARY KEY, data BLOB NOT NULL);
)sql";

// The stamps show which parts of the index are out of date. Triggers are stored in the file, so they also run for an
// older program after a rollback. Appending a batch writes no stamp.
constexpr std::string_view kUsageStamps = R"sql(
CREATE TABLE usage_stamp (day INTEGER PRIMARY KEY, inserted INTEGER, updated INTEGER, deleted_id INTEGER);
CREATE TRIGGER stamp_inserted_usage AFTER INSERT ON usage_batch
WHEN new.last_id < (SELECT max(last_id) FROM usage_batch) BEGIN
  INSERT INTO usage_stamp (day, inserted) VALUES (new.last_id / 86400000000, random())
    ON CONFLICT (day) DO UPDATE SET inserted = excluded.inserted;
END;
CREATE TRIGGER stamp_updated_usage AFTER UPDATE ON usage_batch BEGIN
  INSERT INTO usage_stamp (day, updated) VALUES (old.last_id / 86400000000, random())
    ON CONFLICT (day) DO UPDATE SET updated = excluded.updated;
END;
CREATE TRIGGER stamp_deleted_usage AFTER DELETE ON usage_batch BEGIN
  INSERT INTO usage_stamp (day, deleted_id) VALUES (old.last_id / 86400000000, old.last_id)
    ON CONFLICT (day) DO UPDATE SET deleted_id = max(coalesce(deleted_id, 0), excluded.deleted_id);
END;
INSERT INTO usage_stamp VALUES (-1, random(), random(), 0);
)sql";

constexpr std::array<std::string_view, kTrafficVersion> kTrafficScripts = {kVersion1, kVersion2, kVersion3};

// Older programs name the columns that they write and read, so they leave such a column NULL.
absl::Status AddColumnOfTexts(sqlite::Database& db, const std::string& name) {
  AURORA_ASSIGN_OR_RETURN(
      const int64_t there,
      db.QueryInt64("SELECT count(*) FROM pragma_table_info('request_text') WHERE name = '" + name + "'"));
  return there > 0 ? absl::OkStatus() : db.Execute("ALTER TABLE request_text ADD COLUMN " + name + " TEXT");
}

absl::Status AddUsageStamps(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(const int64_t there,
                          db.QueryInt64("SELECT count(*) FROM sqlite_schema WHERE name = 'usage_stamp'"));
  return there > 0 ? absl::OkStatus() : db.Execute(kUsageStamps);
}

// Both processes may do this at the same moment, so it is one transaction.
absl::Status AddTrafficTables(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db));
  AURORA_RETURN_IF_ERROR(db.Execute(kTrafficAdditions));
  AURORA_RETURN_IF_ERROR(AddColumnOfTexts(db, "auth_key_id"));
  AURORA_RETURN_IF_ERROR(AddColumnOfTexts(db, "user_path"));
  AURORA_RETURN_IF_ERROR(AddUsageStamps(db));
  return std::move(tx).Commit();
}

// A file that has these two has all tables that the control plane reads.
absl::StatusOr<bool> HasAddedTables(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(
      const int64_t tables,
      db.QueryInt64("SELECT count(*) FROM sqlite_schema WHERE name IN ('usage_run', 'usage_stamp')"));
  return tables == 2;
}

}  // namespace

absl::StatusOr<sqlite::Database> OpenTrafficForWrite(std::string_view path, std::string_view vfs) {
  sqlite::Options options;
  options.incremental_vacuum = true;
  options.page_bytes = 2048;
  options.synchronous = sqlite::Synchronous::kNormal;
  options.vfs = vfs;
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenOwned(path, options, kTrafficScripts));
  AURORA_RETURN_IF_ERROR(db.Execute("PRAGMA secure_delete=ON"));  // Erasures rely on it. It is Debian's default.
  AURORA_RETURN_IF_ERROR(AddTrafficTables(db));
  AURORA_RETURN_IF_ERROR(ExposeUsage(db));
  return db;
}

absl::StatusOr<sqlite::Database> OpenTrafficForRead(std::string_view path, std::string_view vfs) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenBeside(path, vfs, kTrafficVersion));
  AURORA_RETURN_IF_ERROR(ExposeUsage(db));  // in a file of version 2 the real table has precedence
  return db;
}

absl::StatusOr<bool> CompleteTrafficTables(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(const bool complete, HasAddedTables(db));
  if (complete) {
    return true;
  }
  AURORA_ASSIGN_OR_RETURN(const int64_t has_rows, db.QueryInt64("SELECT EXISTS (SELECT 1 FROM usage)"));
  if (has_rows == 0) {
    return false;
  }
  AURORA_RETURN_IF_ERROR(OpenTrafficForWrite(db.path()).status());
  return true;
}

}  // namespace aurora::schema
