#include "shared/schema/audit_copies_db.h"

#include <array>

#include "shared/base/status.h"
#include "shared/schema/migrate.h"

namespace aurora::schema {
namespace {

constexpr std::array<std::string_view, 2> kAuditCopiesScripts = {R"sql(
CREATE TABLE log (
  uid TEXT PRIMARY KEY,
  node_id TEXT NOT NULL,
  last_seq INTEGER NOT NULL,
  as_of_ms INTEGER NOT NULL,
  heard_ms INTEGER NOT NULL,
  closed INTEGER NOT NULL
) WITHOUT ROWID;
CREATE TABLE entry (
  uid TEXT NOT NULL,
  seq INTEGER NOT NULL,
  previous INTEGER NOT NULL,
  later INTEGER NOT NULL,
  at_ms INTEGER NOT NULL,
  hash BLOB NOT NULL,
  actor TEXT NOT NULL,
  action TEXT NOT NULL,
  kind TEXT NOT NULL,
  id TEXT NOT NULL,
  detail TEXT NOT NULL,
  address TEXT NOT NULL,
  value_before TEXT NOT NULL,
  value_after TEXT NOT NULL,
  PRIMARY KEY (uid, seq)
);
CREATE INDEX entry_by_time ON entry (uid, at_ms, seq);
)sql",
                                                                 R"sql(
ALTER TABLE log ADD COLUMN archived_seq INTEGER NOT NULL DEFAULT 0;
ALTER TABLE entry ADD COLUMN node_id TEXT NOT NULL DEFAULT '';
ALTER TABLE entry ADD COLUMN as_of_ms INTEGER NOT NULL DEFAULT 0;
ALTER TABLE entry ADD COLUMN heard_ms INTEGER NOT NULL DEFAULT 0;
ALTER TABLE entry ADD COLUMN closed INTEGER NOT NULL DEFAULT 0;
UPDATE entry SET node_id = COALESCE((SELECT node_id FROM log WHERE log.uid = entry.uid), '');
)sql"};

constexpr std::string_view kAuditCopiesViews = R"sql(
PRAGMA temp_store = MEMORY;
CREATE TEMP TABLE selected (uid TEXT NOT NULL);
INSERT INTO selected VALUES ('');
CREATE TEMP VIEW audit_admin AS
  SELECT seq, at_ms, actor, action, kind, id, detail FROM entry WHERE uid = (SELECT uid FROM selected);
CREATE TEMP VIEW audit_link AS
  SELECT seq, previous, hash, later, address, value_before, value_after FROM entry
  WHERE uid = (SELECT uid FROM selected);
)sql";

}  // namespace

absl::StatusOr<sqlite::Database> OpenAuditCopies(std::string_view path) {
  sqlite::Options options;
  options.synchronous = sqlite::Synchronous::kNormal;
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenOwned(path, options, kAuditCopiesScripts));
  AURORA_RETURN_IF_ERROR(db.Execute(kAuditCopiesViews));
  return db;
}

}  // namespace aurora::schema
