// Database, Statement, Transaction: SQLite with ownership and absl::Status. Source: libsqlite3 3.40; only shared/sqlite
// includes <sqlite3.h>.
// Thread: each object, and everything made from it, belongs to one thread at a time. Lifetime: destroy a Statement
// before its Database. A string_view of a column is valid until the next Step or Reset of that statement.
// Parameters count from 1, columns from 0, as in SQLite. Errors: every call that can fail returns a Status (see
// status.h); the next Step reports errors of binding.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "shared/base/time.h"
#include "shared/sqlite/file_identity.h"

struct sqlite3;
struct sqlite3_stmt;

namespace aurora::sqlite {

enum class Synchronous { kNormal, kFull };

struct Options {
  // A reader beside a live writer also sets read_write, because a read-only open of a WAL database fails once the
  // writer has gone. `query_only` keeps the reader from writing.
  bool read_write = true;
  bool create = false;
  bool query_only = false;
  bool wal = true;  // set journal_mode=WAL (for writers); readers use the mode of the file
  bool checkpoint_on_close = true;  // readers: false
  bool incremental_vacuum = false;  // only takes effect on a new file
  // The same. A commit writes whole pages, so small ones suit a file that gets a few scattered rows at a time.
  int page_bytes = 4096;
  Synchronous synchronous = Synchronous::kFull;
  Duration busy_timeout = Duration::Seconds(5);
  std::string vfs;  // empty = the platform's
};

class Connection;  // row_source.h
class RowSource;

class Statement {
 public:
  Statement() = default;
  bool prepared() const { return stmt_ != nullptr; }

  Statement& Bind(int index, int64_t value);
  Statement& BindText(int index, std::string_view value);
  Statement& BindBlob(int index, std::string_view value);
  Statement& BindNull(int index);

  // True: there is a row. False: done (the statement is reset).
  absl::StatusOr<bool> Step();
  // Steps until done, then resets. For statements whose rows do not matter.
  absl::Status Run();
  // Ends the execution and clears the parameters.
  void Reset();

  int64_t Int64(int column) const;
  std::string_view Text(int column) const;
  std::string_view Blob(int column) const;
  bool IsNull(int column) const;

 private:
  friend class Connection;
  friend class Database;
  static absl::StatusOr<Statement> Prepare(sqlite3* db, std::string_view sql);
  struct Finalize {
    void operator()(sqlite3_stmt* s) const noexcept;
  };
  explicit Statement(sqlite3_stmt* s) : stmt_(s) {}
  void Note(int rc);
  std::unique_ptr<sqlite3_stmt, Finalize> stmt_;
  int bind_error_ = 0;
};

// Resets a long-lived statement at the end of the scope, so that it keeps no read transaction open.
class ResetGuard {
 public:
  explicit ResetGuard(Statement& s) : statement_(s) {}
  ~ResetGuard() { statement_.Reset(); }
  ResetGuard(const ResetGuard&) = delete;
  ResetGuard& operator=(const ResetGuard&) = delete;

 private:
  Statement& statement_;
};

class Database {
 public:
  static absl::StatusOr<Database> Open(std::string_view path, const Options& options);

  absl::StatusOr<Statement> Prepare(std::string_view sql);
  // One or more statements without parameters.
  absl::Status Execute(std::string_view sql);
  // First column of the first row of `sql`; NotFound if there is no row.
  absl::StatusOr<int64_t> QueryInt64(std::string_view sql);

  // Rows changed by the last INSERT, UPDATE or DELETE.
  int64_t Changes() const;
  int64_t LastInsertRowid() const;
  // A number that changes whenever another connection has committed. Reading it takes 0.7 us, so readers can poll it.
  absl::StatusOr<int64_t> DataVersion();
  // Runs PRAGMA quick_check; DataLoss contains the first finding.
  absl::Status QuickCheck();

  // Statements that still run after this time end with DeadlineExceeded. The limit applies to the whole connection. It
  // is for queries whose cost the user determines.
  void SetTimeLimit(Duration from_now);

  // Replaces SQLite's own checkpoints. A commit that leaves `pages` or more in the journal copies them into the file,
  // as far as readers allow, and reports the time that this took.
  void AutoCheckpoint(int pages, std::function<void(double seconds)> took);

  const std::string& path() const { return path_; }
  // Identity of the open file.
  FileIdentity identity() const { return identity_; }
  // FailedPrecondition if `path` no longer names the open file, because it was deleted or replaced. DataLoss if the
  // file or its journal was overwritten: its first bytes are not SQLite's.
  absl::Status CheckInPlace() const;
  // Turn this off before closing a handle whose file was replaced. The checkpoint would otherwise delete the new file's
  // -wal, which it finds by name.
  void SetCheckpointOnClose(bool on);

 private:
  friend class Scrubber;
  friend class Transaction;
  friend absl::Status CopyOnline(Database& from, Database& to, int pages, const std::function<bool()>& go_on);
  friend absl::Status Expose(Database& db, std::string_view name, std::string_view columns,
                             std::unique_ptr<RowSource> source);
  struct Close {
    void operator()(sqlite3* db) const noexcept;
  };
  Database(sqlite3* db, std::string path) : db_(db), path_(std::move(path)) {}
  absl::Status Configure(const Options& options);
  absl::Status Identify();
  absl::Status CheckFirstBytes() const;

  struct Checkpointer {
    int pages;
    std::function<void(double seconds)> took;
  };
  // Allocated separately, because SQLite keeps pointers to them.
  std::unique_ptr<std::chrono::steady_clock::time_point> give_up_;
  std::unique_ptr<Checkpointer> checkpointer_;
  std::unique_ptr<sqlite3, Close> db_;
  std::string path_;
  FileIdentity identity_;
  Statement data_version_;
};

// BEGIN IMMEDIATE .. COMMIT. Rolled back if it is destroyed without a successful commit.
class Transaction {
 public:
  static absl::StatusOr<Transaction> Begin(Database& db);
  // BEGIN (deferred): a stable view for several reads.
  static absl::StatusOr<Transaction> BeginRead(Database& db);
  Transaction(Transaction&& other) noexcept : db_(other.db_) { other.db_ = nullptr; }
  Transaction& operator=(Transaction&&) = delete;
  ~Transaction();

  absl::Status Commit() &&;

 private:
  explicit Transaction(sqlite3* db) : db_(db) {}
  sqlite3* db_;
};

}  // namespace aurora::sqlite
