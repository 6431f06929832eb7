#include "shared/schema/totals_db.h"

#include <array>

#include "shared/schema/migrate.h"

namespace aurora::schema {
namespace {

constexpr std::array<std::string_view, 1> kTotalsScripts = {R"sql(
CREATE TABLE node (
  uid TEXT PRIMARY KEY,
  node_id TEXT NOT NULL,
  revision INTEGER NOT NULL,
  as_of_ms INTEGER NOT NULL,
  heard_ms INTEGER NOT NULL,
  last_id INTEGER NOT NULL
) WITHOUT ROWID;
CREATE TABLE total (
  node_uid TEXT NOT NULL,
  hour INTEGER NOT NULL,
  auth_key_id TEXT NOT NULL,
  user_path TEXT NOT NULL,
  endpoint TEXT NOT NULL,
  provider TEXT NOT NULL,
  model TEXT NOT NULL,
  failed INTEGER NOT NULL,
  requests INTEGER NOT NULL,
  input_tokens INTEGER NOT NULL,
  output_tokens INTEGER NOT NULL,
  cached_input_tokens INTEGER NOT NULL,
  cache_creation_input_tokens INTEGER NOT NULL,
  reasoning_tokens INTEGER NOT NULL,
  cost_nano_usd INTEGER NOT NULL,
  unpriced INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  PRIMARY KEY (node_uid, hour, auth_key_id, user_path, endpoint, provider, model, failed)
) WITHOUT ROWID;
CREATE INDEX total_by_revision ON total (node_uid, revision);
)sql"};

}  // namespace

absl::StatusOr<sqlite::Database> OpenTotals(std::string_view path) {
  sqlite::Options options;
  options.synchronous = sqlite::Synchronous::kNormal;
  return OpenOwned(path, options, kTotalsScripts);
}

}  // namespace aurora::schema
