#include "controlplane/admin/usage/blocks.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "shared/base/status.h"
#include "shared/schema/sums_db.h"

namespace aurora::traffic {
namespace {

// A node that has just started may still lack blocks, and should not fold before it has them.
constexpr int64_t kHeldBeforeFoldMs = kHourMs;
// Two hubs that folded different blocks soon fold the rest too. Only a conflict that lasts this long is decided by
// size.
constexpr int64_t kConflictLastsMs = kDayMs;
constexpr int kDaysPerFold = 32;
// A block with fewer daily cells is read about as fast as a shard is found.
constexpr size_t kShardedFromCells = 1000;

// A span may begin on an earlier day, at the row before its first one.
sums::Interval WithinDay(const v1::UsageSpan& span) {
  return {std::max(span.after_id(), span.last_id() / kDayUs * kDayUs - 1), span.last_id()};
}

// How a block relates to the stored ones that it overlaps.
struct Overlap {
  Coverage coverage;
  int64_t requests = 0;
  int64_t priced_at_ms = 0;
  int64_t stored_ms = 0;
  bool any_folded = false;
  bool all_covered = true;

  // False: they do not overlap.
  bool Add(const Block& held, const Coverage& incoming) {
    bool overlaps = false;
    bool covered = true;
    for (const v1::UsageSpan& span : held.header.spans()) {
      const auto found = incoming.find(span.source());
      overlaps = overlaps || (found != incoming.end() && found->second.Overlaps(WithinDay(span)));
      covered = covered && found != incoming.end() && found->second.Gaps(WithinDay(span)).empty();
    }
    if (!overlaps) {
      return false;
    }
    for (const v1::UsageSpan& span : held.header.spans()) {
      coverage[span.source()].Add(WithinDay(span));
    }
    requests += std::min(held.header.requests(), INT64_MAX - requests);
    priced_at_ms = std::max(priced_at_ms, held.header.priced_at_ms());
    stored_ms = std::max(stored_ms, held.stored_ms);
    any_folded = any_folded || held.header.folded();
    all_covered = all_covered && covered;
    return true;
  }
};

absl::Status PutCells(sqlite::Database& db, const std::string& table, int64_t id, std::string_view cells) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement put, db.Prepare("INSERT INTO " + table + " VALUES (?1, ?2)"));
  return put.Bind(1, id).BindBlob(2, cells).Run();
}

// A rollup is stored only if it at least halves what a report reads. Returns whether it does.
absl::StatusOr<bool> PutRollup(sqlite::Database& db, int64_t id, int64_t level, std::string_view cells,
                               size_t finer_bytes) {
  if (2 * cells.size() > finer_bytes) {
    return false;
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement put, db.Prepare("INSERT INTO rollup VALUES (?1, ?2, ?3)"));
  AURORA_RETURN_IF_ERROR(put.Bind(1, id).Bind(2, level).BindBlob(3, cells).Run());
  return true;
}

absl::Status PutDailyCells(sqlite::Database& db, int64_t id, const sums::Cells& daily) {
  std::string cells = daily.Encode();
  AURORA_RETURN_IF_ERROR(PutCells(db, "daily", id, cells));

  if (daily.size() >= kShardedFromCells) {
    int64_t level = kFirstShardLevel;
    for (const std::string& shard : sums::SplitByKey(daily)) {
      AURORA_RETURN_IF_ERROR(PutRollup(db, id, level++, shard, cells.size()).status());
    }
  }

  for (const sums::Rollup rollup : sums::kRollups) {
    sums::Cells coarser(sums::SelectionOf(rollup));
    AURORA_RETURN_IF_ERROR(coarser.AddEncoded(cells));
    std::string bytes = coarser.Encode();
    AURORA_ASSIGN_OR_RETURN(const bool stored, PutRollup(db, id, static_cast<int64_t>(rollup), bytes, cells.size()));
    if (stored) {
      cells = std::move(bytes);
    }
  }
  return absl::OkStatus();
}

absl::Status RecomputeDailyCells(sqlite::Database& db, const Block& block) {
  AURORA_ASSIGN_OR_RETURN(const std::string hourly, ReadCells(db, block, true));
  AURORA_ASSIGN_OR_RETURN(const std::string stored, ReadCells(db, block, false));
  sums::Cells daily({.unit = sums::TimeUnit::kDay});
  if (!daily.AddEncoded(hourly).ok() || daily.Encode() == stored) {
    return absl::OkStatus();
  }
  const std::string of_block = " WHERE id = " + std::to_string(block.id) + ";";
  AURORA_RETURN_IF_ERROR(
      db.Execute("DELETE FROM daily" + of_block + "DELETE FROM rollup" + of_block + "DELETE FROM week"));
  return PutDailyCells(db, block.id, daily);
}

// Version 0.3 keeps the hourly cells of a newer node as they came, but derives daily ones without tags and savings.
// The blocks up to complete_block_id are known to have them.
absl::Status CompleteOlderBlocks(Blocks& blocks) {
  AURORA_ASSIGN_OR_RETURN(const int64_t complete_id, blocks.Number("complete_block_id"));
  AURORA_ASSIGN_OR_RETURN(
      const std::vector<Block> older,
      FindBlocks(blocks.db(), "id IN (SELECT id FROM hourly WHERE id > ?1) ORDER BY id", complete_id));
  for (const Block& block : older) {
    AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(blocks.db()));
    AURORA_RETURN_IF_ERROR(RecomputeDailyCells(blocks.db(), block));
    AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
  }
  return blocks.db().Execute(
      "INSERT OR REPLACE INTO meta SELECT 'complete_block_id', COALESCE(MAX(seq), 0) FROM sqlite_sequence");
}

// After a failure of CompleteOlderBlocks the mark stays behind, so that the next start tries again.
absl::Status MarkComplete(sqlite::Database& db, int64_t id) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db.Prepare("UPDATE meta SET value = ?1 WHERE name = 'complete_block_id' AND value = ?1 - 1"));
  return s.Bind(1, id).Run();
}

}  // namespace

std::optional<Block> BlockOf(const v1::UsageBlockHeader& header, int64_t now_ms) {
  if (header.spans().empty() || header.requests() <= 0 || header.longest_us() < 0 ||
      header.longest_us() > sums::kTimeMaxS * kSecondUs) {
    return std::nullopt;
  }
  Block block;
  block.day = header.spans(0).last_id() / kDayUs;
  block.source = header.folded() ? "" : header.spans(0).source();
  block.stored_ms = now_ms;
  block.header = header;
  for (const v1::UsageSpan& span : header.spans()) {
    if (span.source().empty() || span.after_id() < 0 || span.last_id() <= span.after_id() ||
        span.last_id() / kDayUs != block.day || block.day > sums::kTimeMaxS / sums::kDayS ||
        (!header.folded() && span.source() != block.source)) {
      return std::nullopt;
    }
    block.last_id = std::max(block.last_id, span.last_id());
  }
  return block;
}

bool Supersedes(const Block& block, std::vector<Block> held, std::vector<Block>* replaced) {
  Coverage incoming;
  for (const v1::UsageSpan& span : block.header.spans()) {
    incoming[span.source()].Add(WithinDay(span));
  }
  Overlap overlap;
  for (Block& one : held) {
    if (overlap.Add(one, incoming)) {
      replaced->push_back(std::move(one));
    }
  }
  const v1::UsageBlockHeader& header = block.header;
  if (header.requests() < overlap.requests || (overlap.any_folded && !header.folded())) {
    return false;
  }
  const bool more = header.requests() > overlap.requests;
  if (!overlap.all_covered) {
    return more && header.folded() && block.stored_ms - overlap.stored_ms >= kConflictLastsMs;
  }
  if (!more && !header.folded() && header.priced_at_ms() < overlap.priced_at_ms) {
    return false;  // It comes from a disk that has forgotten a repricing.
  }
  return more || replaced->size() > 1 || incoming != overlap.coverage || header.folded() != overlap.any_folded ||
         header.priced_at_ms() > overlap.priced_at_ms;
}

absl::StatusOr<Blocks> Blocks::Open(const std::string& path) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenSums(path));
  Blocks blocks(std::move(db));
  CompleteOlderBlocks(blocks).IgnoreError();  // A full disk must not keep the totals from being read.
  return blocks;
}

absl::StatusOr<std::string> Blocks::Text(std::string_view name) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db_.Prepare("SELECT value FROM meta WHERE name = ?1"));
  AURORA_ASSIGN_OR_RETURN(const bool found, s.BindText(1, name).Step());
  return found ? std::string(s.Text(0)) : "";
}

absl::StatusOr<int64_t> Blocks::Number(std::string_view name) {
  AURORA_ASSIGN_OR_RETURN(const std::string text, Text(name));
  int64_t number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}

absl::Status Blocks::Set(std::string_view name, const std::string& value) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db_.Prepare("INSERT OR REPLACE INTO meta VALUES (?1, ?2)"));
  return s.BindText(1, name).BindText(2, value).Run();
}

absl::StatusOr<bool> Blocks::Judge(const Block& block, std::vector<Block>* replaced) {
  AURORA_ASSIGN_OR_RETURN(const int64_t first_day, FirstDay());
  if (block.day < first_day) {
    return false;
  }
  AURORA_ASSIGN_OR_RETURN(
      std::vector<Block> held,
      FindBlocks(db_, block.source.empty() ? "day = ?1 AND ?2 = ''" : "day = ?1 AND source IN (?2, '')", block.day,
                 &block.source));
  return Supersedes(block, std::move(held), replaced);
}

absl::StatusOr<bool> Blocks::Wants(const v1::UsageBlockHeader& header, int64_t now_ms) {
  const std::optional<Block> block = BlockOf(header, now_ms);
  std::vector<Block> replaced;
  return block.has_value() ? Judge(*block, &replaced) : false;
}

absl::Status Blocks::MergeAcross(const v1::UsageBlockHeader& rejected, int64_t now_ms) {
  const std::optional<Block> block = BlockOf(rejected, now_ms);
  if (!block.has_value() || rejected.folded()) {
    return absl::OkStatus();
  }
  std::vector<Block> parts;
  AURORA_RETURN_IF_ERROR(Judge(*block, &parts).status());

  Coverage rows;
  for (const Block& part : parts) {
    if (part.header.folded()) {
      return absl::OkStatus();
    }
    AddSpans(part.header, &rows);
  }
  if (parts.size() < 2 || rows[block->source].all().size() > 1) {
    return absl::OkStatus();
  }
  return Merge(parts, /*folded=*/false, now_ms);
}

absl::Status Blocks::Add(const v1::UsageBlockHeader& header, std::string_view cells, bool offered, int64_t now_ms) {
  const std::optional<Block> block = BlockOf(header, now_ms);
  if (!block.has_value()) {
    return DataLoss("the header of a usage block is malformed");
  }
  std::vector<Block> replaced;
  AURORA_ASSIGN_OR_RETURN(const bool taken, Judge(*block, &replaced));
  return taken ? Store(*block, cells, offered, replaced) : absl::OkStatus();
}

absl::Status Blocks::Store(const Block& block, std::string_view cells, bool offered, std::span<const Block> replaced) {
  AURORA_ASSIGN_OR_RETURN(const sums::TimeUnit unit, sums::UnitOfEncoded(cells));
  sums::Cells daily({.unit = sums::TimeUnit::kDay});
  AURORA_RETURN_IF_ERROR(daily.AddEncoded(cells));
  if (daily.Total(sums::kRequests) != block.header.requests()) {
    return DataLoss("a usage block does not have the requests that its header names");
  }
  Uncache(block);
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  for (const Block& old : replaced) {
    AURORA_RETURN_IF_ERROR(Remove(old));
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement put, db_.Prepare("INSERT INTO block (day, source, last_id, requests, "
                                                             "stored_ms, header) VALUES (?1, ?2, ?3, ?4, ?5, ?6)"));
  const std::string header = block.header.SerializeAsString();
  put.Bind(1, block.day).BindText(2, block.source).Bind(3, block.last_id).Bind(4, block.header.requests());
  AURORA_RETURN_IF_ERROR(put.Bind(5, block.stored_ms).BindBlob(6, header).Run());
  const int64_t id = db_.LastInsertRowid();
  AURORA_RETURN_IF_ERROR(PutDailyCells(db_, id, daily));
  AURORA_RETURN_IF_ERROR(MarkComplete(db_, id));
  AURORA_RETURN_IF_ERROR(unit == sums::TimeUnit::kHour ? PutCells(db_, "hourly", id, cells) : absl::OkStatus());
  AURORA_RETURN_IF_ERROR(offered ? OfferOne(id) : absl::OkStatus());
  return std::move(tx).Commit();
}

void Blocks::Uncache(const Block& changed) {
  if (changed.header.folded()) {
    for (const v1::UsageSpan& span : changed.header.spans()) {
      folded_rows_.erase(span.source());
    }
  }
}

absl::Status Blocks::Remove(const Block& block) {
  Uncache(block);
  return db_.Execute("DELETE FROM block WHERE id = " + std::to_string(block.id));
}

absl::Status Blocks::OfferOne(int64_t id) {
  AURORA_ASSIGN_OR_RETURN(const int64_t last, Number("seq"));
  AURORA_RETURN_IF_ERROR(Set("seq", last + 1));
  return db_.Execute("UPDATE block SET seq = " + std::to_string(last + 1) + " WHERE id = " + std::to_string(id));
}

absl::Status Blocks::Offer(int64_t stored_until_ms) {
  // A block that was stored while the clock was far ahead must not wait for that time.
  constexpr std::string_view kDue = "seq IS NULL AND (stored_ms <= ?1 OR stored_ms - 60000 > ?1) ORDER BY id";
  AURORA_ASSIGN_OR_RETURN(const std::vector<Block> due, FindBlocks(db_, kDue, stored_until_ms));
  if (due.empty()) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  for (const Block& block : due) {
    AURORA_RETURN_IF_ERROR(OfferOne(block.id));
  }
  return std::move(tx).Commit();
}

absl::Status Blocks::Merge(std::span<const Block> parts, bool folded, int64_t now_ms) {
  v1::UsageBlockHeader header;
  header.set_folded(folded);
  Coverage coverage;
  sums::Cells cells;
  sums::TimeUnit coarsest = sums::TimeUnit::kHour;
  for (const Block& part : parts) {
    AURORA_ASSIGN_OR_RETURN(const std::string bytes, ReadCells(db_, part, true));
    AURORA_ASSIGN_OR_RETURN(const sums::TimeUnit unit, sums::UnitOfEncoded(bytes));
    AURORA_RETURN_IF_ERROR(cells.AddEncoded(bytes));
    coarsest = std::max(coarsest, unit);
    AddSpans(part.header, &coverage);
    header.set_priced_at_ms(std::max(header.priced_at_ms(), part.header.priced_at_ms()));
    header.set_longest_us(std::max(header.longest_us(), part.header.longest_us()));
  }
  std::string bytes = cells.Encode();
  if (coarsest != sums::TimeUnit::kHour) {
    cells = sums::Cells({.unit = sums::TimeUnit::kDay});
    AURORA_RETURN_IF_ERROR(cells.AddEncoded(bytes));
    bytes = cells.Encode();
  }
  SetSpans(coverage, &header);
  header.set_requests(cells.Total(sums::kRequests));
  const std::optional<Block> block = BlockOf(header, now_ms);
  return block.has_value() ? Store(*block, bytes, true, parts) : Internal("the blocks cannot be merged");
}

absl::Status Blocks::Rename(const std::string& from, const std::string& to) {
  AURORA_ASSIGN_OR_RETURN(std::vector<Block> blocks, FindBlocks(db_, "day >= ?1 AND source = ?2", 0, &from));
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement put,
                          db_.Prepare("UPDATE block SET source = ?2, header = ?3 WHERE id = ?1"));
  for (Block& block : blocks) {
    for (v1::UsageSpan& span : *block.header.mutable_spans()) {
      span.set_source(to);
    }
    const std::string header = block.header.SerializeAsString();
    AURORA_RETURN_IF_ERROR(put.Bind(1, block.id).BindText(2, to).BindBlob(3, header).Run());
  }
  return std::move(tx).Commit();
}

absl::StatusOr<NodeIds> Blocks::Departed(const NodeIds& members, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db_.Prepare("SELECT source FROM block WHERE source <> '' GROUP BY source "
                                      "HAVING MAX(last_id) < ?1 AND MAX(stored_ms) < ?2"));
  s.Bind(1, (now_ms - kFoldAfterMs) * 1000).Bind(2, now_ms - kHeldBeforeFoldMs);
  NodeIds departed;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return departed;
    }
    if (!members.contains(s.Text(0))) {
      departed.emplace(s.Text(0));
    }
  }
}

absl::StatusOr<bool> Blocks::Fold(const NodeIds& members, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(const NodeIds sources, Departed(members, now_ms));
  std::map<int64_t, std::vector<Block>> days;
  for (const std::string& source : sources) {
    AURORA_ASSIGN_OR_RETURN(std::vector<Block> blocks, FindBlocks(db_, "last_id > ?1 AND source = ?2", 0, &source));
    for (Block& block : blocks) {
      days[block.day].push_back(std::move(block));
    }
  }
  AURORA_ASSIGN_OR_RETURN(
      const std::vector<Block> apart,
      FindBlocks(db_, "id IN (SELECT MIN(id) FROM block WHERE source = '' GROUP BY day HAVING COUNT(*) > ?1)", 1));
  for (const Block& block : apart) {
    days.try_emplace(block.day);
  }
  int folded = 0;
  for (auto& [day, unfolded] : days) {
    if (++folded > kDaysPerFold) {
      return false;
    }
    AURORA_ASSIGN_OR_RETURN(std::vector<Block> parts, FindBlocks(db_, "day = ?1 AND source = ''", day));
    std::ranges::move(unfolded, std::back_inserter(parts));
    AURORA_RETURN_IF_ERROR(Merge(parts, true, now_ms));
  }
  return true;
}

absl::StatusOr<sums::Intervals> Blocks::FoldedRows(const std::string& node_id) {
  if (const auto cached = folded_rows_.find(node_id); cached != folded_rows_.end()) {
    return cached->second;
  }
  AURORA_ASSIGN_OR_RETURN(sums::Intervals rows, ReadFoldedRows(db_, 0, node_id));
  return folded_rows_[node_id] = std::move(rows);
}

void Blocks::CacheOnly(const NodeIds& members) {
  std::erase_if(folded_rows_, [&members](const auto& cached) { return !members.contains(cached.first); });
}

absl::StatusOr<int64_t> Blocks::AdvanceRetention(int64_t now_ms, int64_t step_ms) {
  AURORA_ASSIGN_OR_RETURN(const int64_t last_ms, Number("retention_ms"));
  const int64_t time_ms = last_ms == 0 ? now_ms : std::min(now_ms, last_ms + step_ms);
  AURORA_RETURN_IF_ERROR(time_ms > last_ms ? Set("retention_ms", time_ms) : absl::OkStatus());
  return time_ms;
}

absl::Status Blocks::Prune(int64_t days_since_ms, int64_t hours_since_ms) {
  std::erase_if(folded_rows_, [](const auto& cached) { return !cached.second.all().empty(); });
  const int64_t first_day = std::max<int64_t>(days_since_ms / kDayMs, 0);
  AURORA_RETURN_IF_ERROR(Set("first_day", first_day));
  const int64_t first_hourly_day = hours_since_ms / kDayMs;
  // The shards double the size of a block, so they go with its hours.
  AURORA_RETURN_IF_ERROR(db_.Execute(
      absl::StrFormat("DELETE FROM rollup WHERE level >= %d AND id IN (SELECT id FROM block WHERE day < %d)",
                      kFirstShardLevel, first_hourly_day)));
  return db_.Execute(absl::StrFormat(
      "DELETE FROM block WHERE day < %d; DELETE FROM hourly WHERE id IN (SELECT id FROM block WHERE day < %d AND "
      "(day < %d OR '01' NOT IN (strftime('%%d', day * 86400, 'unixepoch'), "
      "strftime('%%d', (day + 1) * 86400, 'unixepoch'))))",
      first_day, first_hourly_day, first_hourly_day - kMonthEdgeDays));
}

}  // namespace aurora::traffic
