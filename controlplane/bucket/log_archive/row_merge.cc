#include "controlplane/bucket/log_archive/row_merge.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "shared/base/status.h"

namespace aurora::log_archive {
namespace {

// Positions ascend in either order.
int64_t PositionOf(int64_t id, Order order) {
  return order == Order::kOldestFirst ? id : -id;
}

class PieceCursor {
 public:
  PieceCursor(const v1::LogPieceInfo& info, v1::LogPiece piece, Order order, std::string_view text)
      : info_(info), piece_(std::move(piece)), order_(order), text_(text) {}

  // Moves to the first row, or to the next one. Returns false at the end.
  absl::StatusOr<bool> Next() {
    while (rows_read_ == rows_.size()) {
      if (std::cmp_equal(batches_read_, piece_.batches_size())) {
        return false;
      }
      const size_t index = IndexOf(batches_read_++, static_cast<size_t>(piece_.batches_size()));
      const v1::LogPiece::Batch& batch = piece_.batches(static_cast<int>(index));
      if (batch.data().contains(text_)) {
        AURORA_RETURN_IF_ERROR(schema::DecodeUsageBatch(batch.data(), &rows_));
        rows_read_ = 0;
        revision_ = batch.revision();
      }
    }
    row_ = &rows_[IndexOf(rows_read_++, rows_.size())];
    position_ = PositionOf(row_->id, order_);
    return true;
  }

  // The copies of a row follow each other, and that with the highest revision comes first.
  bool IsAfter(const PieceCursor& other) const {
    if (position_ != other.position_) {
      return position_ > other.position_;
    }
    if (info_.node_id() != other.info_.node_id()) {
      return info_.node_id() > other.info_.node_id();
    }
    return revision_ < other.revision_;
  }

  const v1::LogPieceInfo& info() const { return info_; }
  const schema::UsageRow& row() const { return *row_; }
  int64_t position() const { return position_; }
  int64_t revision() const { return revision_; }

 private:
  size_t IndexOf(size_t read, size_t size) const { return order_ == Order::kOldestFirst ? read : size - 1 - read; }

  const v1::LogPieceInfo& info_;
  const v1::LogPiece piece_;
  const Order order_;
  const std::string_view text_;

  size_t batches_read_ = 0;
  std::vector<schema::UsageRow> rows_;
  size_t rows_read_ = 0;
  const schema::UsageRow* row_ = nullptr;
  int64_t position_ = 0;
  int64_t revision_ = 0;
};

}  // namespace

absl::Status MergeRows(std::vector<const v1::LogPieceInfo*> pieces, Order order, std::string_view text,
                       PieceLoader load, RowVisitor visit) {
  const auto beginning = [order](const v1::LogPieceInfo* piece) {
    return PositionOf(order == Order::kOldestFirst ? piece->first_id() : piece->last_id(), order);
  };
  std::ranges::stable_sort(pieces, {}, beginning);
  PieceInfos unopened = pieces;

  using Cursor = std::unique_ptr<PieceCursor>;
  std::vector<Cursor> heap;
  const auto is_after = [](const Cursor& a, const Cursor& b) { return a->IsAfter(*b); };
  int64_t visited_id = -1;
  std::string_view visited_node;

  while (!heap.empty() || !unopened.empty()) {
    const bool opens = !unopened.empty() && (heap.empty() || beginning(unopened.front()) <= heap.front()->position());
    if (opens) {
      AURORA_ASSIGN_OR_RETURN(v1::LogPiece piece, load(unopened));
      heap.push_back(std::make_unique<PieceCursor>(*unopened.front(), std::move(piece), order, text));
      unopened = unopened.subspan(1);
    } else {
      std::ranges::pop_heap(heap, is_after);
      const PieceCursor& first = *heap.back();
      const bool is_copy = first.row().id == visited_id && first.info().node_id() == visited_node;
      if (!is_copy && !visit(first.row(), first.info(), first.revision())) {
        break;
      }
      visited_id = first.row().id;
      visited_node = first.info().node_id();
    }

    AURORA_ASSIGN_OR_RETURN(const bool has_row, heap.back()->Next());
    if (has_row) {
      std::ranges::push_heap(heap, is_after);
    } else {
      heap.pop_back();
    }
  }
  return absl::OkStatus();
}

}  // namespace aurora::log_archive
