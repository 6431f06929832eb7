// Reader: reads aurora.db: rows, values in force, events, the head of the change feed.
// Thread: one at a time. Any number of Readers may be open beside the Store, each with its own connection.
// Bounds: lists return at most `limit` entries (cut to kListMax); continue after the last id or seq.
// Errors: NotFound for no such row, DataLoss for bytes that do not decode, otherwise as in shared/sqlite/status.h.
// The functions for replication (from FeedBatch on) need a file of the newest schema: the Store's own, or one that a
// Store has opened.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "controlplane/policy/audit/entry.h"
#include "controlplane/policy/replication/row.h"
#include "controlplane/policy/store/digest.h"
#include "controlplane/policy/store/feed.h"
#include "shared/schema/aurora_db.h"

namespace aurora::store {

inline constexpr size_t kListMax = 10'000;

struct Entry {
  std::string kind;
  std::string id;
  replication::Row row;
  std::optional<std::string> resolved;  // the value in force; absent = nothing in force (deleted)
  std::optional<std::string> parked;    // why the newest siblings are not in force here
  uint64_t seq = 0;                     // the row's position in the change feed
};

struct RowCounts {
  int64_t rows = 0;
  int64_t tombstones = 0;  // rows whose siblings are all deletes
  int64_t parked = 0;      // rows whose newest value is not in force here
  int64_t conflicts = 0;   // rows with more than one sibling
  bool operator==(const RowCounts&) const = default;
};

struct Event {
  int64_t seq = 0;
  int64_t at_ms = 0;
  std::string severity;  // info | warning | critical
  std::string type;      // snake_case
  std::string message;
};

using AuditEntry = audit::Entry;

class Reader {
 public:
  static absl::StatusOr<std::unique_ptr<Reader>> Open(std::string_view path);
  // Borrows the database, such as the Store's own inside a transaction.
  explicit Reader(sqlite::Database* db) : db_(db) {}
  ~Reader();
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  absl::StatusOr<Entry> Get(std::string_view kind, std::string_view id);
  // Rows with ids > `after`, sorted by id. `live_only`: only those with a value in force.
  absl::StatusOr<std::vector<Entry>> List(std::string_view kind, std::string_view after,
                                          size_t limit, bool live_only = true);
  // The same for the live rows that have `bytes` as their id or inside their value. It decodes no other row.
  absl::StatusOr<std::vector<Entry>> ListContaining(std::string_view kind, std::string_view bytes,
                                                    std::string_view after, size_t limit);
  // The number of rows with a value in force.
  absl::StatusOr<int64_t> CountLive(std::string_view kind);
  // Rows changed after `seq`, ascending by seq.
  absl::StatusOr<std::vector<Entry>> Changes(uint64_t after_seq, size_t limit);
  absl::StatusOr<std::vector<Event>> Events(int64_t after_seq, size_t limit);
  // Entries with seq < `before_seq`, newest first, without address and values; 0 starts at the newest.
  absl::StatusOr<std::vector<AuditEntry>> Audit(int64_t before_seq, size_t limit);
  absl::StatusOr<schema::Position> Head();
  // NotFound when absent.
  absl::StatusOr<std::string> Meta(std::string_view key);

  // The lane's rows after `after_seq`, as replication::ReadFeed wants them: at most `max_rows` rows and `max_bytes`,
  // but at least one row. The cost depends on what is returned, also when a few urgent rows lie behind many others.
  absl::StatusOr<replication::FeedBatch> FeedBatch(Lane lane, uint64_t after_seq, size_t max_rows, size_t max_bytes);
  // This node's epochs, the running one last.
  absl::StatusOr<std::vector<FeedEpoch>> History();
  // Cursors in the feeds of all peers, sorted by peer, the oldest epoch first.
  absl::StatusOr<std::vector<FeedCursor>> Cursors();
  // The present state of these rows, leaving out rows that do not exist.
  absl::StatusOr<std::vector<WireRow>> Rows(std::span<const RowRef> rows);
  // Names of the first replication::kParkedMax rows whose newest value is not in force here.
  absl::StatusOr<replication::Parked> ParkedNames();
  // Parked rows in full, sorted by kind and id, starting after `after`.
  absl::StatusOr<std::vector<Entry>> Parked(const RowRef& after, size_t limit);
  // Rows with more than one sibling, in the same order; row.siblings holds the values.
  absl::StatusOr<std::vector<Entry>> Conflicts(const RowRef& after, size_t limit);
  // Counts by a scan of all rows. StoreMetrics has the running numbers.
  absl::StatusOr<RowCounts> Counts();
  // The digests of one bucket's rows, sorted by id.
  absl::StatusOr<std::vector<std::pair<std::string, RowDigest>>> BucketRows(std::string_view kind, uint32_t bucket);
  // The same with digests of the full content; computed on each call.
  absl::StatusOr<std::vector<std::pair<std::string, RowDigest>>> BucketContent(std::string_view kind, uint32_t bucket);
  // Computes the digests from the rows themselves. It decodes and hashes each row, which takes microseconds a row, so
  // use a Reader of your own.
  absl::StatusOr<DigestTree> Recount();

  // For the tables that other modules keep in the file.
  sqlite::Database& db() { return *db_; }

 private:
  absl::StatusOr<sqlite::Statement*> Prepared(sqlite::Statement& slot, std::string_view sql);
  static absl::StatusOr<Entry> ReadEntry(const sqlite::Statement& s);
  std::optional<sqlite::Database> own_;
  sqlite::Database* db_ = nullptr;
  // Prepared at first use.
  sqlite::Statement get_, list_live_, list_all_, changes_, events_, audit_, meta_, count_, feed_revoke_, feed_bulk_,
      cursors_, parked_, conflicts_, bucket_, parked_names_, content_;
};

}  // namespace aurora::store
