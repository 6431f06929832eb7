// Copies: the audit logs of other nodes, entry by entry and with their hashes, so that a log outlasts its node.
// Source: shared/schema/audit_copies_db.h. Thread: one at a time. Units: ms since 1970.
// Bounds: ReadAfter returns about as many bytes as it is asked for. Of the nodes that are gone, kFormerLogsMax keep a
// row. The logs of the others are archived: only their entries are left. Errors: those of SQLite.
// Always: a stored entry is never replaced, so the same entries may arrive twice and by any way. A prune of the
// original is repeated in the copy.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/policy/audit/verify.h"
#include "shared/sqlite/database.h"

namespace aurora::audit {

inline constexpr int64_t kFormerLogsMax = 32;
// After this time without a response, others pass on what they keep of a node.
inline constexpr int64_t kGoneAfterMs = 15'000;

// An entry with everything that its hash covers; the fields are those of Link (chain.h).
struct ChainEntry {
  int64_t seq = 0;
  int64_t previous = 0;
  bool later = false;
  int64_t at_ms = 0;
  std::string hash;
  std::array<std::string, 8> texts;
};

struct Excerpt {
  std::vector<ChainEntry> entries;
  size_t bytes = 0;
  bool to_end = false;  // the log has no further entry
};

// The entries after `seq` of a node's own log, or of a selected copy. It stops once it has `bytes_max`.
absl::StatusOr<Excerpt> ReadAfter(sqlite::Database& db, int64_t seq, size_t bytes_max);

struct CopiedLog {
  std::string uid;
  std::string node_id;
  int64_t last_seq = 0;
  int64_t as_of_ms = 0;  // the original had no further entry then
  int64_t heard_ms = 0;  // when its node last responded
  bool closed = false;   // its node was shutting down, so the copy is complete
};

struct Continuation {
  CopiedLog log;  // `last_seq` is ignored
  std::vector<ChainEntry> entries;
};

// Changes with the end of a log. That of several logs is the sum.
uint64_t DigestOf(const CopiedLog& log);

class Copies {
 public:
  // `db`: from schema::OpenAuditCopies.
  explicit Copies(sqlite::Database db) : db_(std::move(db)) {}

  // By node id; among those of one id, the one that was heard last comes first.
  absl::StatusOr<std::vector<CopiedLog>> Logs();
  // By uid.
  absl::StatusOr<std::vector<CopiedLog>> LogsAfter(const std::string& uid, size_t limit);
  // Those that are not archived.
  absl::StatusOr<std::vector<CopiedLog>> RecentLogs();
  absl::StatusOr<uint64_t> DigestOfArchived();
  // Appends the entries that the copies lack, in one transaction.
  absl::Status Append(std::span<const Continuation> logs);
  // The database in which the functions of query.h and verify.h find this log, until the next call.
  absl::StatusOr<sqlite::Database*> Select(const std::string& uid);
  // Like ReadAfter on a selected log, but cheap enough for the thousands of logs in one response.
  absl::StatusOr<Excerpt> EntriesAfter(const std::string& uid, int64_t seq, size_t bytes_max);
  // Archives the logs of nodes that were last heard before this time, except for the latest kFormerLogsMax.
  absl::Status Archive(int64_t before_ms);
  // The entry at which a log was archived, also if its node has returned since. Empty if it never was.
  absl::StatusOr<std::optional<Mark>> MarkOf(const std::string& uid);
  // Empty if the copy does not have this entry.
  absl::StatusOr<std::optional<Mark>> MarkAt(const std::string& uid, int64_t seq);
  // Whether the log is archived and has this entry, so that MarkOf proves all that this mark does.
  absl::StatusOr<bool> Supersedes(const Mark& mark);
  // Deletes the logs of nodes that were last heard before this time.
  absl::Status Prune(int64_t before_ms);

 private:
  absl::Status AppendOne(const Continuation& next);
  absl::Status Put(const CopiedLog& log, const ChainEntry& entry);
  // Prepared once, because these run for each of thousands of logs in one call. `sql` must be a constant.
  absl::StatusOr<sqlite::Statement*> Prepared(std::string_view sql);
  absl::StatusOr<std::vector<CopiedLog>> ArchivedLogs(const std::string& after_uid, size_t limit);

  sqlite::Database db_;
  std::map<std::string_view, sqlite::Statement> prepared_;
  std::optional<uint64_t> archived_digest_;  // a cache, because every poll needs it
};

}  // namespace aurora::audit
