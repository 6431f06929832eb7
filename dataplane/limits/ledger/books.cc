// Keeper: its books, what loops did since it last looked, and what they may do next.
#include <algorithm>

#include "dataplane/limits/ledger/keeper.h"
#include "dataplane/limits/ledger/keeper_times.h"
#include "shared/base/status.h"

namespace aurora::quota {
namespace {

// Rounded up.
int64_t PartOf(int64_t units, uint32_t ppm) {
  constexpr int64_t kMillion = 1'000'000;
  return units / kMillion * ppm + (units % kMillion * ppm + kMillion - 1) / kMillion;
}

}  // namespace

absl::StatusOr<Keeper::Placed> Keeper::SetLimits(const Moment& now, std::span<const Limit> limits,
                                                 std::span<const LimitId> gone) {
  Advance(now);
  const auto missing =
      std::count_if(limits.begin(), limits.end(), [&](const Limit& limit) { return !place_of_.contains(limit.id); });
  if (!HasRoom(static_cast<size_t>(missing))) {
    return ResourceExhausted("too many limits for this node");
  }
  for (const LimitId id : gone) {
    if (const auto found = place_of_.find(id); found != place_of_.end()) {
      places_[*found].generation = generation_;
    }
  }
  Placed placed{.generation = ++generation_, .places = {}};
  placed.places.reserve(limits.size());
  for (const Limit& limit : limits) {
    const Index index = PlaceOf(limit.id);
    places_[index].generation = kNamed;
    placed.places.push_back(index);
    SetMax(index, limit.max);
  }
  return placed;
}

void Keeper::SetMax(Index limit, int64_t wanted) {
  const Place& place = places_[limit];
  Word& word = words_[limit];
  const int64_t max = std::clamp<int64_t>(wanted, 0, kUnitsMax);
  const int64_t before = word.max.exchange(max);
  if (place.book != nullptr) {
    Publish(limit);
  } else {
    word.free.fetch_add(Idle(max, AsidePpm(place)) - Idle(before, AsidePpm(place)));
    word.Show(Idle(max, AsidePpm(place)), PartOf(max, AsidePpm(place)));
  }
}

std::optional<Index> Keeper::Pin(const Limit& limit) {
  if (!place_of_.contains(limit.id) && (place_of_.size() >= kPinnableMax || !HasRoom(1))) {
    return std::nullopt;
  }
  const Index index = PlaceOf(limit.id);
  ++places_[index].pins;
  // A newer snapshot may have given the limit a maximum of its own.
  if (places_[index].generation != kNamed && words_[index].max.load() != limit.max) {
    SetMax(index, limit.max);
  }
  return index;
}

void Keeper::Unpin(Index limit) {
  --places_[limit].pins;
  FreeIfIdle(limit);
}

void Keeper::FreeIfIdle(Index limit) {
  if (places_[limit].used && places_[limit].book == nullptr && !IsWanted(places_[limit])) {
    Collect(limit);  // opens a book if a loop did something since the last look
    if (places_[limit].book == nullptr) {
      Free(limit);
    }
  }
}

std::optional<Index> Keeper::PlaceOfNamed(LimitId id) const {
  const auto found = place_of_.find(id);
  return found != place_of_.end() && places_[*found].generation == kNamed ? std::optional(*found) : std::nullopt;
}

void Keeper::Reclaim(uint32_t oldest) {
  oldest_ = std::max(oldest_, oldest);
  for (Index i = 0; i < places_.size(); ++i) {
    FreeIfIdle(i);
  }
}

bool Keeper::HasRoom(size_t limits) const {
  return limits <= unused_.size() + (size_t{Words::kChunk} * Words::kChunksMax - words_.size());
}

// Requires: HasRoom(1), or the limit has a place.
Index Keeper::PlaceOf(LimitId id) {
  const auto found = place_of_.find(id);
  if (found != place_of_.end()) {
    return *found;
  }
  Index index = 0;
  if (unused_.empty()) {
    index = words_.Add();
    places_.emplace_back();
  } else {
    index = unused_.back();
    unused_.pop_back();
  }
  places_[index].id = id;
  places_[index].used = 1;
  place_of_.insert(index);
  return index;
}

void Keeper::Free(Index limit) {
  place_of_.erase(places_[limit].id);
  places_[limit] = Place();
  Word& word = words_[limit];
  word.max.store(0);
  word.Show(0, 0);
  word.free.store(0);
  unused_.push_back(limit);
}

void Keeper::Gather() {
  words_.TakeDirty([&](Index limit) { Collect(limit); });
  Refund refund;
  for (RefundRing& ring : words_.rings()) {
    while (ring.Pop(refund)) {
      Collect(refund.limit);  // the units may have come after the look above
      TakeBack(refund);
    }
  }
}

void Keeper::Collect(Index limit) {
  Word& word = words_[limit];
  if (word.fresh.load() == 0 && word.back.load() == 0) {
    return;
  }
  // In this order: a request that ends was admitted before.
  const int64_t back = word.back.exchange(0);
  const int64_t fresh = word.fresh.exchange(0);
  Book& book = Open(limit);
  book.shown -= weight_ * fresh - back;
  const Window window = WindowOf(places_[limit].id);
  const uint64_t owner = IsCalendar(window) ? node_ : life_;
  const uint32_t slot = window == Window::kMinute ? slot_ : period_[size_t(window)];
  Cell* cell = book.Find(owner, slot);
  if (cell == nullptr) {
    cell = &book.Add(owner, slot, static_cast<Tick>((int64_t{slot} * kSlotMs + kMinuteMs + kLateMs) / kTickMs));
  }
  if (window == Window::kMinute) {
    book.spent += fresh;
  }
  Change(limit, *cell, cell->units + fresh - back);
  if ((weight_ - 1) * book.Unconfirmed() > word.max.load() / 16) {
    urgent_ = true;
    PlanNow();
  }
}

// Books of the process that ended before a refund are gone, and so is a slot that has ended: nothing goes back there.
void Keeper::TakeBack(const Refund& refund) {
  const Place& place = places_[refund.limit];
  const Window window = WindowOf(place.id);
  const uint32_t earliest = refund.slot & ~kSlotOrLater;
  const bool late = window == Window::kMinute ? earliest != refund.slot || earliest < refunds_from_
                                              : earliest <= period_since_[size_t(window)];
  Cell* cell = late || place.book == nullptr ? nullptr
               : window == Window::kMinute   ? place.book->Find(life_, refund.slot)
                                             : place.book->Find(node_, period_[size_t(window)]);
  if (cell != nullptr) {
    Change(refund.limit, *cell, cell->units - refund.units);
  }
}

Book& Keeper::Open(Index limit) {
  Place& place = places_[limit];
  if (place.book == nullptr) {
    place.book = std::make_unique<Book>();
    place.book->shown = Idle(words_[limit].max.load(), AsidePpm(place));
    place.book->BeginEra(era_);
    active_.push_back({limit, tick_});
  }
  return *place.book;
}

// This node's own spending changed.
void Keeper::Change(Index limit, Cell& cell, int64_t units) {
  Book& book = *places_[limit].book;
  book.BeginEra(era_);
  book.Set(cell, std::max<int64_t>(units, 0));
  cell.unsaved = 1;
  if (WindowOf(places_[limit].id) != Window::kMinute) {
    book.spent = cell.units + book.Earlier(cell.slot);
  }
  MarkChanged(limit, cell);
  PlanLazily();
  Publish(limit);
}

// The next frame reports the cell.
void Keeper::MarkChanged(Index limit, Cell& cell) {
  Book& book = *places_[limit].book;
  cell.changed = 1;
  if (!book.dirty) {
    book.dirty = true;
    dirty_.push_back(limit);
  }
}

// Moves Word::free by what the book says now against what it said before. What loops take meanwhile stays taken.
void Keeper::Publish(Index limit) {
  Word& word = words_[limit];
  Book& book = *places_[limit].book;
  const int64_t max = word.max.load();
  const int64_t aside = Aside(places_[limit], max);
  const int64_t left = max - book.total() - aside;
  const int64_t free = left - (weight_ - 1) * book.Unconfirmed();
  if (free != book.shown) {
    word.free.fetch_add(free - book.shown);
    book.shown = free;
  }
  word.Show(left, aside);
}

void Keeper::PublishAll() {
  for (const Active& active : active_) {
    Publish(active.limit);
  }
}

// A loop that admits while the number of nodes changes takes with the old weight what is collected with the new one.
// If nobody has said anything that is not collected, `free` must be what the keeper showed. A loop may stand between
// saying and taking; then too little is free until the next call.
void Keeper::Repair(Index limit) {
  Word& word = words_[limit];
  int64_t free = word.free.load();
  const int64_t shown = places_[limit].book->shown;
  if (free != shown && word.fresh.load() == 0 && word.back.load() == 0) {
    word.free.compare_exchange_strong(free, shown);
  }
}

// What is kept of a limit for members that are cut off: their part of what was free when they were last heard.
int64_t Keeper::Aside(const Place& place, int64_t max) const {
  const Window window = WindowOf(place.id);
  const uint32_t ppm = AsidePpm(place);
  if (ppm == 0) {
    return 0;
  }
  int64_t known = 0;
  if (IsCalendar(window)) {
    known = place.book->TotalBeforeLastEra(era_);
  } else if (window == Window::kMinute) {
    for (const Cell& cell : place.book->cells()) {
      known += cell.ends <= aside_known_ + kMinuteMs / kTickMs ? cell.units : 0;
    }
  }
  return PartOf(std::max<int64_t>(max - known, 0), ppm);
}

// What is free of a limit of which nobody has spent anything.
int64_t Keeper::Idle(int64_t max, uint32_t aside_ppm) {
  return max - PartOf(max, aside_ppm);
}

}  // namespace aurora::quota
