#include "shared/schema/traffic_index_db.h"

#include <array>

#include "shared/base/status.h"
#include "shared/schema/migrate.h"

namespace aurora::schema {
namespace {

constexpr std::array<std::string_view, 1> kTrafficIndexScripts = {R"sql(
CREATE TABLE segment (
  id INTEGER PRIMARY KEY,
  first_id INTEGER NOT NULL,
  last_id INTEGER NOT NULL,
  row_count INTEGER NOT NULL,
  oldest_start_us INTEGER NOT NULL,
  newest_start_us INTEGER NOT NULL,
  longest_us INTEGER NOT NULL,
  inserted_stamp INTEGER NOT NULL,
  summed_stamp INTEGER
);
CREATE TABLE posting (
  segment INTEGER,
  term BLOB,
  row_id INTEGER,
  more_ids BLOB,
  PRIMARY KEY (segment, term, row_id)
) WITHOUT ROWID;
CREATE TABLE session_sums (segment INTEGER PRIMARY KEY, cells BLOB);
CREATE TABLE caller (
  auth_key_id TEXT,
  user_path TEXT,
  day INTEGER NOT NULL,
  PRIMARY KEY (auth_key_id, user_path)
) WITHOUT ROWID;
)sql"};

}  // namespace

std::string TrafficIndexPath(std::string_view traffic_path) {
  return std::string(traffic_path.substr(0, traffic_path.rfind('/') + 1)) + "traffic_index.db";
}

absl::StatusOr<sqlite::Database> OpenTrafficIndex(std::string_view path) {
  sqlite::Options options;
  options.checkpoint_on_close = false;  // It is opened for each step, and its journal files should not come and go.
  options.incremental_vacuum = true;
  options.synchronous = sqlite::Synchronous::kNormal;
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenOwned(path, options, kTrafficIndexScripts));

  // These are in no script, so that version 0.6.0 still opens the file.
  AURORA_RETURN_IF_ERROR(db.Execute(std::string("CREATE INDEX IF NOT EXISTS caller_by_path ON caller (user_path); "
                                                "CREATE INDEX IF NOT EXISTS caller_by_person ON caller (")
                                        .append(kPersonOfCaller)
                                        .append(")")));
  return db;
}

absl::StatusOr<sqlite::Database> OpenTrafficIndexForRead(std::string_view path) {
  return OpenBeside(path, "", std::ssize(kTrafficIndexScripts));
}

}  // namespace aurora::schema
