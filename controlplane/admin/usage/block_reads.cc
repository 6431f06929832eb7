#include "controlplane/admin/usage/block_reads.h"

#include <algorithm>
#include <utility>

#include "absl/functional/function_ref.h"
#include "shared/base/status.h"

namespace aurora::traffic {
namespace {

// `visit` may move from the block. Otherwise the next one reuses the memory of its header.
absl::Status ForEachBlock(sqlite::Database& db, std::string_view where, int64_t number, const std::string* text,
                          absl::FunctionRef<void(Block&)> visit) {
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement s,
      db.Prepare("SELECT id, day, source, last_id, stored_ms, seq, header FROM block WHERE " + std::string(where)));
  s.Bind(1, number);
  if (text != nullptr) {
    s.BindText(2, *text);
  }
  Block block;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return absl::OkStatus();
    }
    block = {s.Int64(0), s.Int64(1), std::string(s.Text(2)), s.Int64(3),
             s.Int64(4), s.Int64(5), std::move(block.header)};
    if (!block.header.ParseFromArray(s.Blob(6).data(), static_cast<int>(s.Blob(6).size()))) {
      return DataLoss("usage_sums.db has a malformed block");
    }
    visit(block);
  }
}

int64_t ShardLevelOf(std::string_view key) {
  return kFirstShardLevel + static_cast<int64_t>(sums::ShardOfKey(key));
}

}  // namespace

void AddSpans(const v1::UsageBlockHeader& header, Coverage* coverage) {
  for (const v1::UsageSpan& span : header.spans()) {
    (*coverage)[span.source()].Add({span.after_id(), span.last_id()});
  }
}

void SetSpans(const Coverage& coverage, v1::UsageBlockHeader* header) {
  header->clear_spans();
  for (const auto& [source, ids] : coverage) {
    for (const sums::Interval interval : ids.all()) {
      v1::UsageSpan* const span = header->add_spans();
      span->set_source(source);
      span->set_after_id(interval.after);
      span->set_last_id(interval.last);
    }
  }
}

absl::StatusOr<std::vector<Block>> FindBlocks(sqlite::Database& db, std::string_view where, int64_t number,
                                              const std::string* text) {
  std::vector<Block> blocks;
  AURORA_RETURN_IF_ERROR(
      ForEachBlock(db, where, number, text, [&blocks](Block& block) { blocks.push_back(std::move(block)); }));
  return blocks;
}

absl::StatusOr<std::vector<Block>> FindWithSpansOf(sqlite::Database& db, int64_t first_day, NodeIds* nodes) {
  AURORA_ASSIGN_OR_RETURN(std::vector<Block> blocks, FindBlocks(db, "day >= ?1 AND source <> ''", first_day));
  for (const Block& block : blocks) {
    nodes->insert(block.source);
  }
  AURORA_RETURN_IF_ERROR(ForEachBlock(db, "source = '' AND day >= ?1", first_day, nullptr, [&](Block& block) {
    google::protobuf::RepeatedPtrField<v1::UsageSpan> spans;
    spans.Swap(block.header.mutable_spans());
    v1::UsageBlockHeader& header = blocks.emplace_back(block).header;
    for (const v1::UsageSpan& span : spans) {
      if (nodes->contains(span.source())) {
        *header.add_spans() = span;
      }
    }
    spans.Swap(block.header.mutable_spans());
  }));
  std::ranges::stable_sort(blocks, {}, &Block::last_id);
  return blocks;
}

absl::StatusOr<sums::Intervals> ReadFoldedRows(sqlite::Database& db, int64_t first_day, const std::string& node_id) {
  // A header without the bytes of the id is not worth parsing.
  constexpr std::string_view kMayNameNode = "source = '' AND day >= ?1 AND INSTR(header, CAST(?2 AS BLOB)) > 0";
  sums::Intervals rows;
  AURORA_RETURN_IF_ERROR(ForEachBlock(db, kMayNameNode, first_day, &node_id, [&](const Block& block) {
    for (const v1::UsageSpan& span : block.header.spans()) {
      if (span.source() == node_id) {
        rows.Add({span.after_id(), span.last_id()});
      }
    }
  }));
  return rows;
}

absl::StatusOr<std::string> ReadCells(sqlite::Database& db, const Block& block, bool by_hour) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db.Prepare("SELECT COALESCE((SELECT cells FROM hourly WHERE ?2 AND id = ?1), "
                                     "(SELECT cells FROM daily WHERE id = ?1))"));
  AURORA_RETURN_IF_ERROR(s.Bind(1, block.id).Bind(2, by_hour ? 1 : 0).Step().status());
  return std::string(s.Blob(0));
}

absl::StatusOr<std::string> ReadRollup(sqlite::Database& db, const Block& block, sums::Rollup rollup) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db.Prepare("SELECT cells FROM rollup WHERE id = ?1 AND level <= ?2 ORDER BY level DESC"));
  AURORA_ASSIGN_OR_RETURN(const bool found, s.Bind(1, block.id).Bind(2, static_cast<int64_t>(rollup)).Step());
  return found ? std::string(s.Blob(0)) : ReadCells(db, block, false);
}

absl::StatusOr<bool> HasShardOfKey(sqlite::Database& db, const Block& block, std::string_view key) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db.Prepare("SELECT 1 FROM rollup WHERE id = ?1 AND level = ?2"));
  return s.Bind(1, block.id).Bind(2, ShardLevelOf(key)).Step();
}

absl::StatusOr<std::string> ReadCellsOfKey(sqlite::Database& db, const Block& block, std::string_view key) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db.Prepare("SELECT cells FROM rollup WHERE id = ?1 AND level = ?2"));
  AURORA_ASSIGN_OR_RETURN(const bool found, s.Bind(1, block.id).Bind(2, ShardLevelOf(key)).Step());
  return found ? std::string(s.Blob(0)) : ReadCells(db, block, false);
}

}  // namespace aurora::traffic
