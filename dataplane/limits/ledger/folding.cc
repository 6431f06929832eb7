#include "dataplane/limits/ledger/folding.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "dataplane/limits/ledger/adjustments.h"
#include "dataplane/limits/ledger/keeper_times.h"

namespace aurora::quota {
namespace {

// A running hub keeps its cell among the kRecent newest. So it can miss as many other hubs again before it is folded.
constexpr size_t kKept = 2 * Book::kRecent;

bool IsOfHub(const Cell& cell, uint32_t period) {
  return cell.slot == period && cell.owner != kFolded && cell.owner != kEarlier && !IsAdjustment(cell.owner);
}

// The version of the nth newest cell, counted from 1; 0 if there are fewer.
uint64_t NthNewest(const Book& book, uint32_t period, size_t n) {
  absl::InlinedVector<uint64_t, 2 * kKept> versions;
  for (const Cell& cell : book.cells()) {
    if (IsOfHub(cell, period)) {
      versions.push_back(cell.version);
    }
  }
  if (versions.size() < n) {
    return 0;
  }
  const auto nth = versions.begin() + static_cast<ptrdiff_t>(n - 1);
  std::nth_element(versions.begin(), nth, versions.end(), std::greater<>());
  return *nth;
}

}  // namespace

// Frame numbers of different hubs are not comparable, so a crowded book is ordered by time. With a slow clock the cell
// still gets among the recent ones. It need not pass the newest, or one fast clock would drag all others along.
uint64_t Folding::NextVersion(const Place& place, const Cell& own, uint64_t frame) const {
  if (!IsCrowded(place)) {
    return frame;
  }
  uint64_t after = std::max(own.version, NthNewest(*place.book, own.slot, Book::kRecent / 2));
  for (const Cell& cell : place.book->cells()) {
    if (cell.owner == kFolded || cell.owner == kEarlier) {
      after = std::max(after, cell.version);
    }
  }
  return std::max({frame, static_cast<uint64_t>(time_.unix_s) * 1000, after + 1});
}

void Folding::RenewOwnCell(Index limit) {
  Book& book = *books_[limit].book;
  const uint32_t period = time_.PeriodOf(books_[limit].id).number;
  Cell* own = book.Find(node_, period);
  if (own != nullptr && (book.IsBelowFloor(*own) || own->version < NthNewest(book, period, Book::kRecent + 1))) {
    books_.Change(limit, *own, own->units);
  }
}

// With a slow clock, others may have a higher version of this node's cell: from an earlier run, or from HearFold. They
// would ignore what it reports.
void Folding::OvertakeEarlier(const Cell& heard, LimitId id) {
  const auto found = books_.Lookup(id);
  if (!found.has_value() || books_[*found].book == nullptr || !IsCrowded(books_[*found])) {
    return;
  }
  Book& book = *books_[*found].book;
  Cell* own = book.Find(node_, heard.slot);
  if (own == nullptr || heard.version < own->version) {
    return;
  }
  if (heard.version > own->version || heard.units != own->units + book.Earlier(heard.slot)) {
    own->version = heard.version;
    books_.Change(*found, *own, own->units);
  }
}

// A fold must hold all that the other hubs know below its floor.
bool Folding::MayFold() const {
  return std::all_of(members_.begin(), members_.end(), [&](const Member& member) {
    return member.tabled ? time_.at - member.back_at >= kFoldAfterTable : member.lost || member.down;
  });
}

void Folding::Fold(Index limit) {
  Book& book = *books_[limit].book;
  if (book.cells().size() <= kKept || !MayFold()) {
    return;
  }
  const uint32_t period = time_.PeriodOf(books_[limit].id).number;
  // Stored cells may never have been renewed, so the oldest may be those of hubs that are about to start. This node
  // cannot tell since when they are renewed, because it may have the cells from a table.
  if (book.Folded(period) == nullptr && time_.at - members_.ready_at() < kFoldAge) {
    return;
  }
  const auto old = static_cast<uint64_t>(std::max<int64_t>(time_.unix_s * 1000 - kFoldAge.millis(), 0));
  uint64_t keep_from = std::min(NthNewest(book, period, kKept), old);
  for (const Cell& cell : book.cells()) {
    if (cell.slot == period && cell.version < keep_from && IsRenewed(cell)) {
      keep_from = cell.version;
    }
  }
  if (keep_from == 0) {
    return;
  }
  const Cell fold = FoldUpTo(book, period, keep_from - 1);
  if (fold.version > 0 && !book.IsBelowFloor(fold)) {
    books_.MarkChanged(limit, RaiseFold(limit, fold));
    schedule_.PlanLazily();
  }
}

// Whether the cell's hub runs and reports to this node, so that a newer version may be on its way. A hub does not renew
// the empty cell of an earlier run.
bool Folding::IsRenewed(const Cell& cell) {
  const Member* member = members_.Find(cell.owner);
  return cell.owner == node_ || (member != nullptr && member->tabled && cell.units > 0);
}

// The folded cell for all that this node knows of former hubs up to `version`, its present folded cell included.
Cell Folding::FoldUpTo(const Book& book, uint32_t period, uint64_t version) {
  Cell fold{.owner = kFolded, .slot = period};
  for (const Cell& cell : book.cells()) {
    if (cell.slot == period && cell.version <= version && cell.owner != kEarlier && !IsRenewed(cell)) {
      fold.version = std::max(fold.version, cell.version);
      fold.units += cell.units;
    }
  }
  return fold;
}

// A floor that reaches this node's recent cells comes from the other side of a long partition. What changed since the
// last contact may be missing from that fold, so it moves above the floor: it may count twice, but is not forgotten.
void Folding::HearFold(Member& from, const Head& head, const Cell& heard, Index limit) {
  Book& book = *books_[limit].book;
  const Cell* known = book.Folded(heard.slot);
  if (known != nullptr && heard.version <= known->version && heard.units <= known->units) {
    return;
  }
  const uint64_t recent = NthNewest(book, heard.slot, Book::kRecent);
  const int64_t contact = std::max<int64_t>((from.contact - kSpread - time_.start).millis() / kTickMs, 0);
  const bool long_partition = members_.ready() && heard.version >= recent;
  for (Cell& cell : book.cells()) {
    if (long_partition && IsOfHub(cell, heard.slot) && cell.version >= recent && cell.ends > contact) {
      cell.version = std::max(cell.version, heard.version + 1);
      from.near_floor.emplace_back(limit, cell);
      cell.unsaved = 1;
      books_.MarkChanged(limit, cell);
      schedule_.PlanNow();
    }
  }
  // This node may have learned of former hubs over a link that the sender does not have back yet. During a table it
  // cannot tell, because the newer versions of its cells follow the fold.
  Cell fold = heard;
  if (members_.ready() && from.tabled && head.kind == Head::Kind::kNews) {
    fold.units = std::max(heard.units, FoldUpTo(book, heard.slot, heard.version).units);
  }
  if (Cell& folded = RaiseFold(limit, fold); fold.units > heard.units) {
    books_.MarkChanged(limit, folded);
    schedule_.PlanNow();
  }
  books_.Collect(limit);
  if (members_.ready()) {
    RenewOwnCell(limit);
  }
}

// Hubs whose links are not back yet still fold without the cells that HearFold kept, so just above the floor is not
// enough. They move only after the whole table, or they would replace the newer versions that it has of them.
void Folding::PostponeFolding(Member& from) {
  const auto not_yet_old = static_cast<uint64_t>(std::max<int64_t>(time_.unix_s * 1000 - kFoldAge.millis() / 2, 0));
  for (const auto& [limit, kept] : std::exchange(from.near_floor, {})) {
    Cell* cell = books_[limit].book == nullptr ? nullptr : books_[limit].book->Find(kept.owner, kept.slot);
    if (cell != nullptr && cell->version == kept.version && cell->version < not_yet_old) {
      cell->version = not_yet_old;
      cell->unsaved = 1;
      books_.MarkChanged(limit, *cell);
      schedule_.PlanNow();
    }
  }
}

// Floor and units only rise, so hubs that fold at the same time agree. A node never drops its own spending, because it
// cannot know whether the fold has all of it.
Cell& Folding::RaiseFold(Index limit, const Cell& to) {
  Book& book = *books_[limit].book;
  Cell* const known = book.Folded(to.slot);
  Cell& folded = known != nullptr ? *known : book.Add(kFolded, to.slot, 0);
  book.BeginEra(time_.era);
  book.Set(folded, std::clamp(to.units, folded.units, kUnitsMax));
  folded.version = std::max(folded.version, to.version);
  const uint64_t floor = folded.version;
  book.Expire([&](const Cell& cell) { return IsOfHub(cell, to.slot) && cell.owner != node_ && cell.version <= floor; });
  // Saving the fold deletes all rows below its floor, and the own row may be one of them.
  for (Cell& cell : book.cells()) {
    if (cell.owner == kFolded || cell.owner == kEarlier || cell.owner == node_) {
      cell.unsaved = 1;
    }
  }
  books_.Publish(limit);
  return *book.Folded(to.slot);
}

// The book has no room for the cell. Its units count without their owner, so a repeated report counts again.
void Folding::CountOverflow(const Cell& heard, Index limit) {
  Book& book = *books_[limit].book;
  const uint32_t slot = WindowOf(books_[limit].id) == Window::kMinute ? heard.ends : heard.slot;
  Cell* const existing = book.Folded(slot);
  Cell& folded = existing != nullptr ? *existing : book.Add(kFolded, slot, heard.ends);
  book.BeginEra(time_.era);
  book.Set(folded, std::min(folded.units + heard.units, kUnitsMax));
  folded.unsaved = 1;
  books_.Publish(limit);
  books_.Collect(limit);
}

}  // namespace aurora::quota
