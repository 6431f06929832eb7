#include "controlplane/admin/usage/weeks.h"

#include <map>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "controlplane/admin/usage/blocks.h"
#include "shared/base/status.h"

namespace aurora::traffic {
namespace {

using BlockIds = std::vector<int64_t>;
using WeekBlocks = std::map<int64_t, BlockIds>;  // by the week's first day

// Weeks begin on the 1st, 8th and so on, so that a month consists of whole ones.
int64_t FirstDayOfWeek(int64_t day) {
  const int64_t first_of_month = sums::StartOf(sums::TimeUnit::kMonth, day * sums::kDayS) / sums::kDayS;
  return day - (day - first_of_month) % 7;
}

BlockIds ParseBlockIds(std::string_view text) {
  BlockIds ids;
  for (const absl::string_view number : absl::StrSplit(Absl(text), ',')) {
    int64_t id = 0;
    ids.push_back(absl::SimpleAtoi(number, &id) ? id : 0);  // no block has the id 0
  }
  return ids;
}

absl::StatusOr<WeekBlocks> WantedWeeks(sqlite::Database& db, int64_t today, int64_t requests_min) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db.Prepare("SELECT day, id, requests FROM block WHERE day < ?1 ORDER BY id"));
  s.Bind(1, today);
  WeekBlocks weeks;
  std::map<int64_t, int64_t> requests;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      std::erase_if(weeks, [&](const auto& week) { return requests[week.first] < requests_min; });
      return weeks;
    }
    const int64_t first_day = FirstDayOfWeek(s.Int64(0));
    weeks[first_day].push_back(s.Int64(1));
    requests[first_day] += std::min(s.Int64(2), requests_min);
  }
}

absl::StatusOr<WeekBlocks> StoredWeeks(sqlite::Database& db) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db.Prepare("SELECT first_day, block_ids FROM week"));
  WeekBlocks weeks;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return weeks;
    }
    weeks[s.Int64(0)] = ParseBlockIds(s.Text(1));
  }
}

absl::Status StoreWeek(sqlite::Database& db, int64_t first_day, const BlockIds& ids) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db));
  const std::string listed = absl::StrJoin(ids, ",");
  for (const sums::WeeklyRollup rollup : sums::kWeeklyRollups) {
    sums::Cells cells(sums::SelectionOf(rollup));
    Block block;
    for (const int64_t id : ids) {
      block.id = id;
      AURORA_ASSIGN_OR_RETURN(const std::string daily, ReadCells(db, block, false));
      AURORA_RETURN_IF_ERROR(cells.AddEncoded(daily));
    }
    const std::string bytes = cells.Encode();
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement put, db.Prepare("INSERT INTO week VALUES (?1, ?2, ?3, ?4)"));
    put.Bind(1, first_day).Bind(2, static_cast<int64_t>(rollup)).BindText(3, listed).BindBlob(4, bytes);
    AURORA_RETURN_IF_ERROR(put.Run());
  }
  return std::move(tx).Commit();
}

}  // namespace

absl::StatusOr<bool> UpdateWeeks(sqlite::Database& db, int64_t now_ms, int64_t requests_min) {
  AURORA_ASSIGN_OR_RETURN(WeekBlocks wanted, WantedWeeks(db, now_ms / kDayMs, requests_min));
  AURORA_ASSIGN_OR_RETURN(const WeekBlocks stored, StoredWeeks(db));
  for (const auto& [first_day, ids] : stored) {
    if (const auto found = wanted.find(first_day); found != wanted.end() && found->second == ids) {
      wanted.erase(found);
    } else {
      AURORA_RETURN_IF_ERROR(db.Execute("DELETE FROM week WHERE first_day = " + std::to_string(first_day)));
    }
  }
  if (!wanted.empty()) {
    AURORA_RETURN_IF_ERROR(StoreWeek(db, wanted.rbegin()->first, wanted.rbegin()->second));
  }
  return wanted.size() <= 1;
}

absl::Status ReadWeeks(sqlite::Database& db, sums::WeeklyRollup rollup,
                       absl::FunctionRef<bool(const std::vector<int64_t>&)> take,
                       absl::FunctionRef<absl::Status(std::string_view)> add) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement weeks, db.Prepare("SELECT rowid, block_ids FROM week WHERE level = ?1"));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement cells, db.Prepare("SELECT cells FROM week WHERE rowid = ?1"));
  weeks.Bind(1, static_cast<int64_t>(rollup));
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, weeks.Step());
    if (!more) {
      return absl::OkStatus();
    }
    if (take(ParseBlockIds(weeks.Text(1)))) {
      const sqlite::ResetGuard guard(cells);
      AURORA_RETURN_IF_ERROR(cells.Bind(1, weeks.Int64(0)).Step().status());
      AURORA_RETURN_IF_ERROR(add(cells.Blob(0)));
    }
  }
}

}  // namespace aurora::traffic
