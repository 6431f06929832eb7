#include "controlplane/bucket/log_archive/repricing.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "controlplane/bucket/log_archive/piece.h"
#include "shared/base/status.h"

namespace aurora::log_archive {
namespace {

// The builders' unfinished pieces are not measured, so the rows are counted too.
constexpr size_t kRepricedRowsMax = 25'000;

struct RepricedPage {
  std::vector<Piece> pieces;
  int64_t highest_revision = 0;
  int64_t next_id = 0;
};

absl::StatusOr<RepricedPage> ReadPage(Reader& reader, const traffic::LogQuery& rows) {
  RepricedPage page;
  std::map<std::string, PieceBuilder> builders;  // by node id
  size_t count = 0;
  size_t bytes = 0;
  int64_t last_id = 0;

  const auto add = [&](const schema::UsageRow& row, const v1::LogPieceInfo& source, int64_t revision) {
    // Rows of two nodes may have one id, and a page must have both.
    const bool is_full = count >= kRepricedRowsMax || bytes >= kRepricedBytes;
    if (std::exchange(last_id, row.id) != row.id && is_full) {
      page.next_id = row.id;
      return false;
    }

    PieceBuilder& builder = builders[source.node_id()];
    if (!builder.Takes(row)) {
      bytes += page.pieces.emplace_back(builder.Finish()).rows.ByteSizeLong();
    }
    builder.Add(row, /*revision=*/0, source.region());
    page.highest_revision = std::max(page.highest_revision, revision);
    ++count;
    return true;
  };
  AURORA_RETURN_IF_ERROR(reader.Scan(rows, add));

  for (auto& [node_id, builder] : builders) {
    page.pieces.push_back(builder.Finish());
  }
  return page;
}

// The mark comes first, so that no repriced row lacks one.
absl::Status AddRepricedPiece(bucket::Vault& vault, const Layout& layout, const Piece& piece) {
  const v1::LogPieceInfo& info = piece.info;
  const std::string mark =
      absl::StrCat(layout.RepricedPrefix(info.node_id()), info.oldest_start_us(), "-", info.last_id());
  AURORA_ASSIGN_OR_RETURN(const std::string bytes, vault.Encrypt(mark, ""));
  AURORA_RETURN_IF_ERROR(vault.store().Put(mark, bytes, std::nullopt).status());
  return AddPiece(vault, layout, piece);
}

std::optional<sums::Interval> RangeOfMark(std::string_view name) {
  const std::vector<std::string> fields = absl::StrSplit(Absl(name.substr(name.rfind('/') + 1)), '-');
  int64_t first = 0;
  int64_t last = 0;
  if (fields.size() != 3 || !absl::SimpleAtoi(fields[1], &first) || !absl::SimpleAtoi(fields[2], &last)) {
    return std::nullopt;
  }
  return sums::Interval{first - 1, last};
}

}  // namespace

absl::StatusOr<std::optional<sums::Interval>> FindRepriced(s3::ObjectStore& store, const Layout& layout,
                                                           std::string_view node_id) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> marks, store.List(layout.RepricedPrefix(node_id)));
  std::optional<sums::Interval> all;
  for (const s3::Listed& mark : marks) {
    if (const std::optional<sums::Interval> range = RangeOfMark(mark.name)) {
      const sums::Interval others = all.value_or(*range);
      all = {std::min(others.after, range->after), std::max(others.last, range->last)};
    }
  }
  return all;
}

absl::Status DeleteMarks(s3::ObjectStore& store, const std::string& prefix, int64_t id) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> marks, store.List(prefix));
  for (const s3::Listed& mark : marks) {
    if (const std::optional<sums::Interval> range = RangeOfMark(mark.name); range.has_value() && range->last < id) {
      AURORA_RETURN_IF_ERROR(store.Delete(mark.name));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<traffic::FormerRepricing> Reprice(Reader& reader, bucket::Vault& vault, const Layout& layout,
                                                 const traffic::LogQuery& rows, const traffic::PriceBatches& price,
                                                 int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(const RepricedPage page, ReadPage(reader, rows));
  traffic::FormerRepricing result;
  result.next_id = page.next_id;
  if (page.pieces.empty()) {
    return result;
  }

  std::vector<std::string> batches;
  for (const Piece& piece : page.pieces) {
    for (const v1::LogPiece::Batch& batch : piece.rows.batches()) {
      batches.push_back(batch.data());
    }
  }
  AURORA_ASSIGN_OR_RETURN(const std::vector<std::string> priced, price(batches));

  size_t next = 0;
  for (const Piece& piece : page.pieces) {
    Piece changed{piece.info, {}};
    std::vector<traffic::RepricedBatch> changes;
    for (const v1::LogPiece::Batch& old : piece.rows.batches()) {
      if (const std::string& data = priced[next++]; !data.empty()) {
        v1::LogPiece::Batch& batch = *changed.rows.add_batches();
        batch.set_data(data);
        batch.set_revision(std::max(now_ms, page.highest_revision + 1));
        changes.push_back({old.data(), data});
      }
    }

    result.written = changes.empty() ? absl::OkStatus() : AddRepricedPiece(vault, layout, changed);
    if (!result.written.ok()) {
      break;
    }
    result.changes.insert(result.changes.end(), changes.begin(), changes.end());
  }
  return result;
}

}  // namespace aurora::log_archive
