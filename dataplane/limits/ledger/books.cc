#include "dataplane/limits/ledger/books.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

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

absl::StatusOr<Books::Placed> Books::Set(std::span<const Limit> limits, std::span<const LimitId> gone) {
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

void Books::SetMax(Index limit, int64_t wanted) {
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

std::optional<Index> Books::Pin(const Limit& limit) {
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

void Books::Unpin(Index limit) {
  --places_[limit].pins;
  FreeIfIdle(limit);
}

void Books::FreeIfIdle(Index limit) {
  if (places_[limit].used && places_[limit].book == nullptr && !IsWanted(places_[limit])) {
    Collect(limit);  // opens a book if a loop did something since the last look
    if (places_[limit].book == nullptr) {
      Free(limit);
    }
  }
}

std::optional<Index> Books::PlaceOfNamed(LimitId id) const {
  const auto found = place_of_.find(id);
  return found != place_of_.end() && places_[*found].generation == kNamed ? std::optional(*found) : std::nullopt;
}

void Books::Reclaim(uint32_t oldest) {
  // Unpin and Close free every place that stops being wanted for another reason.
  if (oldest <= oldest_) {
    return;
  }
  oldest_ = oldest;
  for (Index i = 0; i < places_.size(); ++i) {
    FreeIfIdle(i);
  }
}

bool Books::HasRoom(size_t limits) const {
  return limits <= unused_.size() + (size_t{Words::kChunk} * Words::kChunksMax - words_.size());
}

// Requires: HasRoom(1), or the limit has a place.
Index Books::PlaceOf(LimitId id) {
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

void Books::Free(Index limit) {
  place_of_.erase(places_[limit].id);
  places_[limit] = Place();
  Word& word = words_[limit];
  word.max.store(0);
  word.Show(0, 0);
  word.free.store(0);
  unused_.push_back(limit);
}

void Books::Gather() {
  words_.TakeDirty([&](Index limit) { Collect(limit); });
  TakeRefunds();
}

void Books::TakeRefunds() {
  Refund refund;
  for (RefundRing& ring : words_.rings()) {
    while (ring.Pop(refund)) {
      Collect(refund.limit);  // the units may have come after the look above
      TakeBack(refund);
      words_[refund.limit].returning.fetch_sub(refund.units);
    }
  }
}

void Books::Collect(Index limit) {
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
  const uint32_t slot = window == Window::kMinute ? time_.slot : time_.PeriodOf(places_[limit].id).number;
  Cell* cell = book.Find(owner, slot);
  if (cell == nullptr) {
    cell = &book.Add(owner, slot, static_cast<Tick>((int64_t{slot} * kSlotMs + kMinuteMs + kLateMs) / kTickMs));
  }
  if (window == Window::kMinute) {
    book.spent += fresh;
  }
  Change(limit, *cell, cell->units + fresh - back);
  if (const int64_t max = word.max.load(); max > 0 && (weight_ - 1) * book.Unconfirmed() > max / 16) {
    schedule_.PlanUrgently();
  }
}

// It does what a loop does when a concurrent request begins or ends.
bool Books::AddRunning(LimitId id, int64_t units) {
  if (units == 0 || !HasRoomFor(id)) {
    return units == 0;
  }
  const Index limit = PlaceOf(id);
  Word& word = words_[limit];
  (units > 0 ? word.fresh : word.back).fetch_add(std::abs(units));
  word.free.fetch_sub(units > 0 ? weight_ * units : units);
  Collect(limit);
  return true;
}

// Books of the process that ended before a refund are gone, and so is a slot that has ended: nothing goes back there.
void Books::TakeBack(const Refund& refund) {
  const Place& place = places_[refund.limit];
  const Window window = WindowOf(place.id);
  const uint32_t earliest = refund.slot & ~kSlotOrLater;
  const bool late = window == Window::kMinute ? earliest != refund.slot || earliest < time_.refunds_from
                                              : earliest <= time_.PeriodOf(place.id).since_slot;
  Cell* cell = late || place.book == nullptr ? nullptr
               : window == Window::kMinute   ? place.book->Find(life_, refund.slot)
                                             : place.book->Find(node_, time_.PeriodOf(place.id).number);
  if (cell != nullptr) {
    Change(refund.limit, *cell, cell->units - refund.units);
  }
}

Book& Books::Open(Index limit) {
  Place& place = places_[limit];
  if (place.book == nullptr) {
    place.book = std::make_unique<Book>();
    place.book->shown = Idle(words_[limit].max.load(), AsidePpm(place));
    place.book->BeginEra(time_.era);
    place.book->position = static_cast<Index>(active_.size());
    active_.push_back(limit);
  }
  Wake(limit, time_.tick);
  return *place.book;
}

void Books::Wake(Index limit, Tick due) {
  if (!std::exchange(places_[limit].book->awake, true)) {
    awake_.push_back({limit, due});
  }
}

bool Books::IsSettled(Index limit) const {
  const Place& place = places_[limit];
  const Book& book = *place.book;
  // Slots end, old cells are folded, and what is set aside follows the eras.
  const bool ages = !IsCalendar(WindowOf(place.id)) || book.crowded() || AsidePpm(place) != 0;
  const bool unsaved = std::ranges::any_of(book.cells(), [](const Cell& cell) { return cell.unsaved != 0; });
  return !ages && !unsaved && IsQuiet(limit);
}

bool Books::IsQuiet(Index limit) const {
  const Book& book = *places_[limit].book;
  const Word& word = words_[limit];
  const bool reported = !book.dirty && !book.in_flight && book.Unconfirmed() == 0;
  return reported && word.free.load() == book.shown && word.fresh.load() == 0 && word.back.load() == 0;
}

// This node's own spending changed.
void Books::Change(Index limit, Cell& cell, int64_t units) {
  Book& book = *places_[limit].book;
  book.BeginEra(time_.era);
  book.Set(cell, std::max<int64_t>(units, 0));
  cell.unsaved = 1;
  if (WindowOf(places_[limit].id) != Window::kMinute) {
    book.spent = cell.units + book.Earlier(cell.slot);
  }
  MarkChanged(limit, cell);
  schedule_.PlanLazily();
  Publish(limit);
}

// The next frame reports the cell.
void Books::MarkChanged(Index limit, Cell& cell) {
  Book& book = *places_[limit].book;
  cell.changed = 1;
  if (!book.dirty) {
    book.dirty = true;
    dirty_.push_back(limit);
  }
}

// Moves Word::free by what the book says now against what it said before. What loops take meanwhile stays taken.
void Books::Publish(Index limit) {
  Wake(limit, time_.tick + kVisitTicks);
  Word& word = words_[limit];
  Book& book = *places_[limit].book;
  const int64_t max = word.max.load();
  const int64_t aside = Aside(places_[limit], max);
  // A reduction may arrive before the cells that it corrects.
  const int64_t left = max - std::max<int64_t>(book.total(), 0) - aside;
  const int64_t free = left - (weight_ - 1) * book.Unconfirmed();
  if (free != book.shown) {
    word.free.fetch_add(free - book.shown);
    book.shown = free;
  }
  word.Show(left, aside);
}

void Books::PublishAll() {
  for (const Index limit : active_) {
    Publish(limit);
  }
}

// A loop that admits while the number of nodes changes takes with the old weight what is collected with the new one.
// If nobody has said anything that is not collected, `free` must be what the keeper showed. A loop may stand between
// saying and taking; then too little is free until the next call.
void Books::Repair(Index limit) {
  Word& word = words_[limit];
  int64_t free = word.free.load();
  const int64_t shown = places_[limit].book->shown;
  if (free != shown && word.fresh.load() == 0 && word.back.load() == 0) {
    word.free.compare_exchange_strong(free, shown);
  }
}

// What is kept of a limit for members that are cut off: their part of what was free when they were last heard.
int64_t Books::Aside(const Place& place, int64_t max) const {
  const Window window = WindowOf(place.id);
  const uint32_t ppm = AsidePpm(place);
  if (ppm == 0) {
    return 0;
  }
  int64_t known = 0;
  if (IsCalendar(window)) {
    known = std::max<int64_t>(place.book->TotalBeforeLastEra(time_.era), 0);
  } else if (window == Window::kMinute) {
    for (const Cell& cell : place.book->cells()) {
      known += cell.ends <= aside_known_ + kMinuteMs / kTickMs ? cell.units : 0;
    }
  }
  return PartOf(std::max<int64_t>(max - known, 0), ppm);
}

// What is free of a limit of which nobody has spent anything.
int64_t Books::Idle(int64_t max, uint32_t aside_ppm) {
  return max - PartOf(max, aside_ppm);
}

void Books::Close(Index limit) {
  const Index position = places_[limit].book->position;
  active_[position] = active_.back();
  places_[active_[position]].book->position = position;
  active_.pop_back();

  places_[limit].book.reset();
  if (!IsWanted(places_[limit])) {
    Free(limit);
  }
}

std::optional<Index> Books::Lookup(LimitId id) const {
  const auto found = place_of_.find(id);
  return found == place_of_.end() ? std::nullopt : std::optional(*found);
}

void Books::SetWeight(int64_t weight) {
  if (weight != weight_) {
    Gather();  // what was taken with the old weight
    words_.weight.store(weight);
    weight_ = weight;
    PublishAll();
  }
}

void Books::SetPartsAside(const std::array<uint32_t, kWindows>& ppm, int64_t known_tick) {
  for (Index i = 0; i < places_.size(); ++i) {
    const size_t w = AsideIndexOf(places_[i].id);
    if (places_[i].used && places_[i].book == nullptr && ppm[w] != aside_ppm_[w]) {
      Word& word = words_[i];
      const int64_t max = word.max.load();
      word.free.fetch_add(Idle(max, ppm[w]) - Idle(max, aside_ppm_[w]));
      word.Show(Idle(max, ppm[w]), max - Idle(max, ppm[w]));
    }
  }
  aside_ppm_ = ppm;
  aside_known_ = known_tick;
  PublishAll();
}

// Concurrency is about now: what ran there has ended or is beyond reach. Cells that a frame from `before` on said stay.
void Books::ForgetRunning(Life life, uint64_t before) {
  for (const Index limit : active_) {
    const Place& place = places_[limit];
    if (WindowOf(place.id) == Window::kRunning) {
      place.book->Expire([&](const Cell& cell) { return cell.owner == life && cell.version < before; });
      Publish(limit);
    }
  }
}

// What earlier lives of this node spent in the period is part of what this one tells.
void Books::TellEarlier(Index limit) {
  const Window window = WindowOf(places_[limit].id);
  const uint32_t period = time_.PeriodOf(places_[limit].id).number;
  Book& book = *places_[limit].book;
  if (IsCalendar(window) && book.Earlier(period) > 0) {
    Cell* own = book.Find(node_, period);
    own = own == nullptr ? &book.Add(node_, period, 0) : own;
    Change(limit, *own, own->units);
  }
}

Entry Books::EntryOf(const Place& place, const Cell& cell) const {
  const Window window = WindowOf(place.id);
  const bool own = IsOwn(place, cell);
  Entry entry{.limit = place.id, .slot = cell.slot, .units = std::max<int64_t>(cell.units, 0)};
  if (own && IsCalendar(window)) {
    entry.units += place.book->Earlier(cell.slot);
  }
  if (!own || IsCrowded(place)) {
    entry.owner = cell.owner == kEarlier ? node_ : cell.owner;
    entry.version = cell.version;
    const int64_t left = int64_t{cell.ends} * kTickMs - time_.LifeMs();
    entry.left_ms = window == Window::kMinute ? static_cast<uint32_t>(std::clamp<int64_t>(left, 0, kSlotLeftMsMax)) : 0;
  }
  return entry;
}

}  // namespace aurora::quota
