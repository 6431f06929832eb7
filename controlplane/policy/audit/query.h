// Queries of the audit log, and what this node remembers of the logs of others.
// Source: docs/reference/usage.md#who-changed-what. Thread: that of the database. Bounds: a page has at most `limit`
// entries.
// Errors: NotFound for an entry that does not exist; otherwise those of SQLite.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/policy/audit/entry.h"
#include "controlplane/policy/audit/verify.h"
#include "shared/sqlite/database.h"

namespace aurora::audit {

// Empty members choose all.
struct Filter {
  std::string actor = {};  // a part of the name, in any case
  std::string kind = {};   // in any case
  std::string id = {};
  int64_t since_ms = 0;
  int64_t until_ms = INT64_MAX;
  // Only entries with a smaller time, or with this time and a smaller number.
  int64_t before_ms = INT64_MAX;
  int64_t before_seq = INT64_MAX;
  int64_t seq_below = INT64_MAX;  // only entries with a smaller number, whatever their time
  bool or_key_scopes = false;     // beside those with `id`, also the entries of all ids that begin with "key:"
};

// One Lister reads all copies, each once it is selected. `db` must outlive it.
class Lister {
 public:
  static absl::StatusOr<Lister> Open(sqlite::Database& db);

  // The newest first, without their values.
  absl::StatusOr<std::vector<Entry>> List(const Filter& filter, size_t limit);

 private:
  explicit Lister(sqlite::Statement list) : list_(std::move(list)) {}

  sqlite::Statement list_;
};

struct Linked {
  Entry entry;
  std::string hash;
  bool later = false;  // chain.h
};
// With its values.
absl::StatusOr<Linked> Get(sqlite::Database& db, int64_t seq);

// The newest entry of this log: only seq and hash are set. seq 0: there is none.
absl::StatusOr<Mark> Newest(sqlite::Database& db);
// The hash of an entry; "" if it is not there.
absl::StatusOr<std::string> HashAt(sqlite::Database& db, int64_t seq);

// What this node remembers of the logs of others.
absl::StatusOr<std::vector<Mark>> Marks(sqlite::Database& db);
absl::Status Remember(sqlite::Database& db, const std::vector<Mark>& marks);
absl::Status Forget(sqlite::Database& db, const std::vector<Mark>& marks);

}  // namespace aurora::audit
