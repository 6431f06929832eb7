// Keeper: time. Slots and periods end here, and what is due is done.
#include "dataplane/limits/ledger/keeper.h"

#include <algorithm>

#include "dataplane/limits/ledger/calendar.h"
#include "dataplane/limits/ledger/keeper_times.h"

namespace aurora::quota {

Keeper::Keeper(const Settings& settings, Words& words, const Moment& now)
    : node_(settings.node),
      life_(settings.life),
      first_number_(settings.first_number),
      counted_(settings.counted),
      earlier_until_(settings.first_number),
      rules_(settings.rules),
      words_(words),
      start_(now.at),
      at_(now.at),
      unix_(now.unix_seconds),
      minority_at_(now.at),
      era_at_(now.at),
      number_(settings.first_number),
      told_at_(now.at - kLazy),
      tell_at_(now.at),
      looked_at_(now.at) {
  for (size_t w = 0; w < kWindows; ++w) {
    period_[w] = PeriodAt(Window(w), unix_);
  }
  words_.slot.store(slot_);
}

void Keeper::Step(const Moment& now, Outbox& out) {
  Advance(now);
  Gather();
  looked_at_ = at_;
  // Every member replies to all others. Repeating the request would queue N * N frames each time ahead of the reply.
  const bool asked = least_ < urgent_number_ && at_ - urgent_at_ < kHeartbeat && dirty_.empty();
  if (words_.starved.exchange(false) && !asked) {
    urgent_ = true;
    PlanNow();
  }
  TellIfDue(out);
}

Instant Keeper::NextDeadline() const {
  return std::min(tell_at_, looked_at_ + kLook);
}

void Keeper::Advance(const Moment& now) {
  at_ = std::max(at_, now.at);
  unix_ = now.unix_seconds;
  ChangePeriods();
  const auto slot = static_cast<uint32_t>(LifeMs() / kSlotMs + 1);
  if (slot != slot_) {
    CloseSlot(slot);
  }
  const auto tick = static_cast<Tick>(LifeMs() / kTickMs);
  if (tick != tick_) {
    tick_ = tick;
    VisitDue();
  }
}

void Keeper::CloseSlot(uint32_t slot) {
  words_.slot.store(slot_ | kSlotOrLater);  // from here on loops cannot say to which slot their bookings belong
  if (LifeMs() > int64_t{slot_} * kSlotMs + kLateMs) {
    // The keeper was held up. Some of what it collects now was admitted after the end of the slot, so all of it belongs
    // to the new one. Refunds for older slots would then go to the wrong one.
    slot_ = slot;
    refunds_from_ = slot;
  }
  Gather();
  slot_ = slot;
  words_.slot.store(slot);
  BeginEra();
  TakeBackMembers();
  SetAside();
  std::erase_if(members_, [](const Member& member) { return member.adopted && member.Ignored(); });
}

// A clock that is set back by less than a period does not bring the last period back: its sums are gone.
void Keeper::ChangePeriods() {
  for (size_t w = size_t(Window::kHour); w < kWindows; ++w) {
    const uint32_t period = PeriodAt(Window(w), unix_);
    if (period != period_[w] && period + 1 != period_[w]) {
      ChangePeriod(Window(w), period);
    }
  }
}

void Keeper::ChangePeriod(Window window, uint32_t period) {
  Gather();
  period_[size_t(window)] = period;
  period_since_[size_t(window)] = slot_;
  for (const Active& active : active_) {
    Place& place = places_[active.limit];
    if (WindowOf(place.id) != window) {
      continue;
    }
    Book& book = *place.book;
    const auto ended = [&](const Cell& cell) { return cell.slot != period && cell.slot != period + 1; };
    for (Cell& cell : book.cells()) {
      if (ended(cell) && cell.changed) {
        cell.version = IsOwn(place, cell) ? NextVersion(place, cell, number_ + 1) : cell.version;
        ended_.push_back(EntryOf(place, cell));
      }
    }
    book.Expire(ended);
    book.Reset(number_, era_);
    Publish(active.limit);
  }
}

void Keeper::VisitDue() {
  for (size_t i = 0; i < active_.size();) {
    if (active_[i].due <= tick_ && !Visit(active_[i])) {
      active_[i] = active_.back();
      active_.pop_back();
    } else {
      ++i;
    }
  }
}

// False: the limit is idle, and its book is gone.
bool Keeper::Visit(Active& active) {
  Place& place = places_[active.limit];
  Book& book = *place.book;
  const bool minute = WindowOf(place.id) == Window::kMinute;
  active.due = tick_ + (minute ? kTicksPerSecond : 4 * kTicksPerSecond);
  if (minute) {
    book.Expire([&](const Cell& cell) { return cell.ends <= tick_; });
    for (const Cell& cell : book.cells()) {
      active.due = std::min<Tick>(active.due, cell.ends);
    }
    book.Confirmed(least_, tick_ > kOverTicks ? tick_ - kOverTicks : 0);
  } else if (ready_ && IsCrowded(place)) {
    RenewOwnCell(active.limit);
    Fold(active.limit);
  }
  Publish(active.limit);
  Repair(active.limit);
  // A calendar sum that went back to 0 stays: a member that is cut off may know the old one.
  const bool calendar = IsCalendar(WindowOf(place.id));
  const bool idle = std::all_of(book.cells().begin(), book.cells().end(),
                                [&](const Cell& cell) { return cell.units == 0 && !calendar; });
  const Word& word = words_[active.limit];
  if (!idle || book.dirty || book.in_flight || book.Unconfirmed() > 0 || word.free.load() != book.shown ||
      word.fresh.load() != 0 || word.back.load() != 0) {
    return true;
  }
  place.book.reset();
  if (!IsWanted(place)) {
    Free(active.limit);
  }
  return false;
}

void Keeper::PlanNow() {
  tell_at_ = std::min(tell_at_, std::max(at_, told_at_ + kGap));
}

void Keeper::PlanLazily() {
  tell_at_ = std::min(tell_at_, std::max(at_, told_at_ + kLazy));
}

}  // namespace aurora::quota
