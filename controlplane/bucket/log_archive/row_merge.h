// Merges pieces of the log into one sequence of rows. Thread: one. Bounds: it holds only the pieces that overlap the
// current row. Errors: those of `load`; DataLoss for a damaged batch.
// Always: a row that several pieces have is visited once, in its highest revision.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "aurora/v1/log_archive.pb.h"
#include "shared/schema/usage_batch.h"

namespace aurora::log_archive {

enum class Order : uint8_t { kOldestFirst, kNewestFirst };

using PieceInfos = std::span<const v1::LogPieceInfo* const>;
// Returns the first of these pieces. The others will be needed next. All rows before that piece have been visited.
using PieceLoader = absl::FunctionRef<absl::StatusOr<v1::LogPiece>(PieceInfos)>;
// Returns false to stop.
using RowVisitor = absl::FunctionRef<bool(const schema::UsageRow&, const v1::LogPieceInfo&, int64_t revision)>;

// It may skip rows in which no field contains `text`.
absl::Status MergeRows(std::vector<const v1::LogPieceInfo*> pieces, Order order, std::string_view text,
                       PieceLoader load, RowVisitor visit);

}  // namespace aurora::log_archive
