#include "dataplane/limits/driver/totals_file.h"

#include <array>
#include <utility>

#include "dataplane/limits/ledger/calendar.h"
#include "shared/schema/migrate.h"

namespace aurora::limits {
namespace {

constexpr std::array<std::string_view, 1> kScripts = {R"sql(
CREATE TABLE total (
  limit_id INTEGER NOT NULL,  -- its last three bits are the window
  period INTEGER NOT NULL,
  node INTEGER NOT NULL,
  units INTEGER NOT NULL,
  version INTEGER NOT NULL,
  PRIMARY KEY (limit_id, period, node)
) WITHOUT ROWID;
)sql"};
// Version 0.2 ignores this table, so the file keeps its version.
constexpr std::string_view kAdditions =
    "CREATE TABLE IF NOT EXISTS progress (id INTEGER PRIMARY KEY, complete_until_us INTEGER NOT NULL)";

}  // namespace

absl::StatusOr<std::unique_ptr<TotalsFile>> TotalsFile::Open(const std::string& path) {
  sqlite::Options options;
  options.synchronous = sqlite::Synchronous::kNormal;
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenOwned(path, options, kScripts));
  AURORA_RETURN_IF_ERROR(db.Execute(kAdditions));
  return std::unique_ptr<TotalsFile>(new TotalsFile(std::move(db)));
}

absl::StatusOr<std::vector<quota::Total>> TotalsFile::Load() {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db_.Prepare("SELECT limit_id, period, node, units, version FROM total"));
  std::vector<quota::Total> out;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool row, s.Step());
    if (!row) {
      return out;
    }
    out.push_back({.limit = static_cast<uint64_t>(s.Int64(0)),
                   .period = static_cast<uint32_t>(s.Int64(1)),
                   .node = static_cast<uint64_t>(s.Int64(2)),
                   .units = s.Int64(3),
                   .version = static_cast<uint64_t>(s.Int64(4))});
  }
}

absl::StatusOr<int64_t> TotalsFile::CompleteUntil() {
  return db_.QueryInt64("SELECT COALESCE(MAX(complete_until_us), 0) FROM progress");
}

absl::Status TotalsFile::Save(std::span<const quota::Total> totals, int64_t complete_until_us) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement progress, db_.Prepare("INSERT OR REPLACE INTO progress VALUES (1, ?1)"));
  AURORA_RETURN_IF_ERROR(progress.Bind(1, complete_until_us).Run());
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db_.Prepare("INSERT OR REPLACE INTO total VALUES (?1, ?2, ?3, ?4, ?5)"));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement fold,
                          db_.Prepare("DELETE FROM total WHERE limit_id = ?1 AND period = ?2 AND version <= ?3"));
  for (const quota::Total& total : totals) {
    if (total.node == quota::kFolded) {
      fold.Reset();
      fold.Bind(1, static_cast<int64_t>(total.limit))
          .Bind(2, int64_t{total.period})
          .Bind(3, static_cast<int64_t>(total.version));
      AURORA_RETURN_IF_ERROR(fold.Step().status());
    }
    s.Reset();
    s.Bind(1, static_cast<int64_t>(total.limit))
        .Bind(2, int64_t{total.period})
        .Bind(3, static_cast<int64_t>(total.node))
        .Bind(4, total.units)
        .Bind(5, static_cast<int64_t>(total.version));
    AURORA_RETURN_IF_ERROR(s.Step().status());
  }
  s.Reset();
  fold.Reset();
  return std::move(tx).Commit();
}

absl::Status TotalsFile::CheckInPlace() {
  absl::Status status = db_.CheckInPlace();
  db_.SetCheckpointOnClose(status.ok());  // closing would otherwise remove the journal of the new file
  return status;
}

absl::Status TotalsFile::Forget(int64_t unix_seconds) {
  for (const quota::Window window :
       {quota::Window::kHour, quota::Window::kDay, quota::Window::kWeek, quota::Window::kMonth}) {
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                            db_.Prepare("DELETE FROM total WHERE (limit_id & 7) = ?1 AND period < ?2"));
    s.Bind(1, int64_t{static_cast<uint8_t>(window)}).Bind(2, int64_t{quota::PeriodAt(window, unix_seconds)});
    AURORA_RETURN_IF_ERROR(s.Step().status());
  }
  return absl::OkStatus();
}

}  // namespace aurora::limits
