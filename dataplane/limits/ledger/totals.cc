// Keeper: the totals that hubs and leaves exchange.
#include <algorithm>

#include "dataplane/limits/ledger/keeper.h"

namespace aurora::quota {
namespace {

Cell* CellOf(Books& books, const Total& total) {
  const std::optional<Index> limit = books.Lookup(total.limit);
  Book* const book = limit.has_value() ? books[*limit].book.get() : nullptr;
  return book == nullptr ? nullptr : book->Find(total.node, total.period);
}

// This life's own cell has no version before a frame has reported it. If it came back from a leaf without one, it would
// pass for the spending of an earlier life and count twice.
bool IsForLeaves(Book& book, const Cell& cell, NodeId node) {
  if (cell.owner != kEarlier) {
    return cell.owner != node || cell.version != 0;
  }
  const Cell* own = book.Find(node, cell.slot);
  return own == nullptr || own->version == 0;  // otherwise it is a part of the own row
}

bool HasUntoldCell(Book& book, NodeId node) {
  return std::ranges::any_of(book.cells(), [node](const Cell& cell) { return cell.owner == node && cell.changed; });
}

}  // namespace

TotalsCursor Keeper::ReadTotals(TotalsCursor from, size_t rows_max, std::vector<Total>& out, OwnCells own_cells) {
  books_.Gather();
  ++revision_;
  from.round = from.round == 0 ? revision_ : from.round;
  for (; from.place < books_.places(); ++from.place, from.cell = 0) {
    const Place& place = books_[from.place];
    if (place.book == nullptr || !IsCalendar(WindowOf(place.id))) {
      continue;
    }
    Book& book = *place.book;
    if (book.moved) {
      book.revision = revision_;
      // The next frame gives the own cell a new version, which readers need too.
      book.moved = HasUntoldCell(book, node_);
    }
    for (; book.revision > from.since && from.cell < book.cells().size(); ++from.cell) {
      if (out.size() >= rows_max) {
        return from;
      }
      if (const Cell& cell = book.cells()[from.cell]; IsForLeaves(book, cell, node_)) {
        const Entry entry = books_.EntryOf(place, cell);
        const bool as_told = own_cells == OwnCells::kLastFrame && cell.owner == node_ && cell.changed;
        const int64_t units = as_told ? book.LastTold() : entry.units;
        out.push_back({place.id, cell.slot, entry.owner == 0 ? node_ : entry.owner, units, cell.version});
      }
    }
  }
  return {.since = from.round};
}

void Keeper::Merge(const Moment& now, std::span<const Total> totals) {
  for (const Total& total : totals) {
    const Cell* known = CellOf(books_, total);
    const std::optional<Cell> before = known == nullptr ? std::nullopt : std::optional(*known);
    Restore(now, {&total, 1});
    Cell* cell = total.node == node_ ? nullptr : CellOf(books_, total);  // Restore() reports what earlier lives spent
    if (cell != nullptr && (!before.has_value() || before->version != cell->version || before->units != cell->units)) {
      books_.MarkChanged(*books_.Lookup(total.limit), *cell);
      schedule_.PlanNow();
    }
  }
}

PeriodTotal Keeper::SpentByOthers(const Moment& now, LimitId id, NodeId except) {
  Advance(now);
  PeriodTotal spent{.period = time_.PeriodOf(id).number};
  if (const std::optional<Index> limit = books_.Lookup(id); limit.has_value() && books_[*limit].book != nullptr) {
    for (const Cell& cell : books_[*limit].book->cells()) {
      spent.units += cell.slot == spent.period && cell.owner != except ? cell.units : 0;
    }
  }
  spent.units = std::max<int64_t>(spent.units, 0);
  return spent;
}

std::optional<Total> Keeper::TotalOf(LimitId id, NodeId owner) const {
  const std::optional<Index> limit = books_.Lookup(id);
  Book* const book = limit.has_value() ? books_[*limit].book.get() : nullptr;
  const Cell* const cell = book == nullptr ? nullptr : book->Find(owner, time_.PeriodOf(id).number);
  return cell == nullptr ? std::nullopt : std::optional(Total{id, cell->slot, owner, cell->units, cell->version});
}

void Keeper::Collect(Index limit) {
  books_.TakeRefunds();
  books_.Collect(limit);
}

Keeper::Running Keeper::RunningOf(LimitId id) const {
  const std::optional<Index> limit = books_.Lookup(id);
  if (!limit.has_value()) {
    return {};
  }
  const Word& word = words_[*limit];  // Its maximum is 0.
  return {.units = -word.left.load(), .weighted = -word.free.load()};
}

Balance Keeper::BalanceOf(const Moment& now, LimitId id) {
  Advance(now);
  Balance balance{.period = time_.PeriodOf(id).number};
  const std::optional<Index> limit = books_.Lookup(id);
  if (limit.has_value()) {
    books_.Collect(*limit);
  }
  if (!limit.has_value() || books_[*limit].book == nullptr) {
    return balance;
  }
  for (const Cell& cell : books_[*limit].book->cells()) {
    if (cell.slot != balance.period) {
      continue;
    }
    balance.known = true;
    if (cell.owner == kBase) {
      balance.has_base = true;
      balance.base = AdjustmentIn(cell.version);
    } else if (cell.owner == kReduction) {
      balance.reduction = AdjustmentIn(cell.version);
    } else if (cell.owner == kExempt) {
      balance.exempt = AdjustmentIn(cell.version);
    } else if (cell.owner == kRefunded) {
      balance.refunded = AdjustmentIn(cell.version);
      balance.counted -= balance.refunded;
    } else {
      balance.counted += cell.units;
    }
  }
  return balance;
}

}  // namespace aurora::quota
