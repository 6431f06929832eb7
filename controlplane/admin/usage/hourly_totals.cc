#include "controlplane/admin/usage/hourly_totals.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>
#include <vector>

#include "shared/base/status.h"
#include "shared/schema/totals_db.h"

namespace aurora::traffic {
namespace {

// The hour of a sum is that of the start of its requests, and the id of a row is its end.
constexpr int64_t kUsualRequestUs = 600 * kSecondUs;

// One disk of a node.
struct TotalsOfDisk {
  std::string uid;
  std::string node_id;
  int64_t as_of_ms = 0;  // 0 until the node had sent all of its sums once
  int64_t heard_ms = 0;
  int64_t end_hour = INT32_MAX;  // from this hour on, a later disk may have counted the same log
};

// A uid that ends with "+" has sums that were still being counted.
absl::StatusOr<std::vector<TotalsOfDisk>> ReadDisksWithTotals(sqlite::Database& db, const std::string& own_uid) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows,
                          db.Prepare("SELECT uid, node_id, as_of_ms, heard_ms, MIN(hour) FROM node "
                                     "JOIN total ON node_uid = uid WHERE uid NOT LIKE '%+' AND uid <> ?1 "
                                     "GROUP BY uid ORDER BY node_id, heard_ms DESC"));
  rows.BindText(1, own_uid);
  std::vector<TotalsOfDisk> disks;
  int64_t first_hour = 0;  // of the previous row
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more) {
      return disks;
    }
    TotalsOfDisk disk{std::string(rows.Text(0)), std::string(rows.Text(1)), rows.Int64(2), rows.Int64(3)};
    if (!disks.empty() && disks.back().node_id == disk.node_id) {
      disk.end_hour = std::min(disks.back().end_hour, first_hour);
    }
    first_hour = rows.Int64(4);
    disks.push_back(std::move(disk));
  }
}

void AddHourlyTotal(const sqlite::Statement& row, sums::Cells& cells) {
  const sums::Cell cell{row.Int64(0) * sums::kHourS,
                        {row.Text(1), row.Text(2), row.Text(3), row.Text(4), row.Text(5), ""},
                        row.Int64(6) != 0};
  sums::Sums sums;
  int column = 7;
  for (const sums::Number number :
       {sums::kRequests, sums::kInputTokens, sums::kOutputTokens, sums::kCachedInputTokens,
        sums::kCacheCreationInputTokens, sums::kReasoningTokens, sums::kCostNanoUsd, sums::kUnpriced}) {
    sums.numbers[number] = row.Int64(column++);
  }
  sums.numbers[sums::kErrors] = cell.failed ? sums[sums::kRequests] : 0;
  sums.last_start_s = cell.time_s;
  cells.Add(cell, sums);
}

absl::Status ImportDisk(sqlite::Database& db, const TotalsOfDisk& disk, const sums::Intervals& counted, Blocks& blocks,
                        int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement rows,
      db.Prepare("SELECT hour, auth_key_id, user_path, endpoint, provider, model, failed, requests, input_tokens, "
                 "output_tokens, cached_input_tokens, cache_creation_input_tokens, reasoning_tokens, cost_nano_usd, "
                 "unpriced FROM total WHERE node_uid = ?1 AND hour < ?2 ORDER BY hour"));
  rows.BindText(1, disk.uid).Bind(2, disk.end_hour);
  const int64_t as_of_us = disk.as_of_ms * 1000 + 999;
  const int64_t known_until_us = disk.as_of_ms > 0 ? as_of_us : INT64_MAX;
  std::map<int64_t, std::pair<Coverage, sums::Cells>> days;
  absl::StatusOr<bool> more = rows.Step();
  for (; more.value_or(false); more = rows.Step()) {
    const int64_t start_us = rows.Int64(0) * kHourUs;
    if (!counted.Overlaps({start_us - 1, std::min(start_us + kHourUs + kUsualRequestUs, known_until_us)})) {
      auto& [coverage, cells] = days[start_us / kDayUs];
      coverage[disk.node_id].Add({start_us - 1, std::clamp(as_of_us, start_us, start_us + kHourUs - 1)});
      AddHourlyTotal(rows, cells);
    }
  }
  AURORA_RETURN_IF_ERROR(more.status());

  for (const auto& [day, found] : days) {
    v1::UsageBlockHeader header;
    SetSpans(found.first, &header);
    header.set_requests(found.second.Total(sums::kRequests));
    header.set_folded(true);
    AURORA_RETURN_IF_ERROR(blocks.Add(header, found.second.Encode(), /*offered=*/true, now_ms));
  }
  return absl::OkStatus();
}

// Returns true if nothing is left to import.
absl::StatusOr<bool> ImportDueDisks(const HourlyTotalsImport& import, Blocks& blocks, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenTotals(import.path));
  AURORA_ASSIGN_OR_RETURN(std::vector<TotalsOfDisk> disks, ReadDisksWithTotals(db, import.own_uid));
  const size_t waiting = std::erase_if(disks, [&import](const TotalsOfDisk& disk) {
    return import.members.contains(disk.node_id) && disk.heard_ms >= import.heard_before_ms;
  });
  if (disks.empty()) {
    return waiting == 0;
  }

  NodeIds nodes;
  for (const TotalsOfDisk& disk : disks) {
    nodes.insert(disk.node_id);
  }
  AURORA_ASSIGN_OR_RETURN(const std::vector<Block> held, FindWithSpansOf(blocks.db(), 0, &nodes));
  Coverage counted;
  for (const Block& block : held) {
    AddSpans(block.header, &counted);
  }

  AURORA_ASSIGN_OR_RETURN(sqlite::Statement drop, db.Prepare("DELETE FROM total WHERE node_uid = ?1"));
  for (const TotalsOfDisk& disk : disks) {
    AURORA_RETURN_IF_ERROR(ImportDisk(db, disk, counted[disk.node_id], blocks, now_ms));
    AURORA_RETURN_IF_ERROR(drop.BindText(1, disk.uid).Run());
  }
  return waiting == 0;
}

}  // namespace

absl::Status ImportHourlyTotals(const HourlyTotalsImport& import, Blocks& blocks, int64_t now_ms) {
  if (!sqlite::FileIdentity::OfPath(import.path).ok()) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const bool is_empty, ImportDueDisks(import, blocks, now_ms));
  std::error_code error;
  if (is_empty) {
    std::filesystem::remove(import.path, error);
  }
  return error ? Unavailable(import.path + ": " + error.message()) : absl::OkStatus();
}

}  // namespace aurora::traffic
