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
      time_(now),
      minority_at_(now.at),
      era_at_(now.at),
      number_(settings.first_number),
      looked_at_(now.at) {
  words_.slot.store(time_.slot);
}

absl::StatusOr<Keeper::Placed> Keeper::SetLimits(const Moment& now, std::span<const Limit> limits,
                                                 std::span<const LimitId> gone) {
  Advance(now);
  return books_.Set(limits, gone);
}

void Keeper::Step(const Moment& now, Outbox& out) {
  Advance(now);
  if (rules_.policy != Policy::kFailClosed) {
    for (const NodeId node : members_.GiveUpOnSilent(rules_.keep_lost, counted_)) {
      Failed(now, node, out);
    }
  }
  books_.Gather();
  looked_at_ = time_.at;
  // Every member replies to all others. Repeating the request would queue N * N frames each time ahead of the reply.
  const bool asked = least_ < urgent_number_ && time_.at - urgent_at_ < kHeartbeat && books_.dirty().empty();
  if (words_.starved.exchange(false) && !asked) {
    schedule_.PlanUrgently();
  }
  TellIfDue(out);
}

uint64_t Keeper::RequestConfirmation() {
  schedule_.PlanUrgently();
  return number_ + 1;
}

Instant Keeper::NextDeadline() const {
  return std::min(schedule_.due(), looked_at_ + kLook);
}

Instant Keeper::NextDeadlineAtRest() const {
  if (!books_.awake().empty()) {
    return NextDeadline();
  }
  if (members_.size() == 0) {
    constexpr Duration kAloneAtRest = Duration::Seconds(10);
    return looked_at_ + kAloneAtRest;  // No member waits for a frame.
  }

  // The silence of members is counted in slots, so none may be skipped.
  return std::min(schedule_.due(), time_.start + Duration::Millis(int64_t{time_.slot} * kSlotMs));
}

void Keeper::Advance(const Moment& now) {
  time_.at = std::max(time_.at, now.at);
  if (std::exchange(time_.unix_s, now.unix_seconds) != now.unix_seconds) {
    ChangePeriods();
  }
  const auto slot = static_cast<uint32_t>(time_.LifeMs() / kSlotMs + 1);
  if (slot != time_.slot) {
    CloseSlot(slot);
  }
  const auto tick = static_cast<Tick>(time_.LifeMs() / kTickMs);
  if (tick == time_.tick) {
    return;
  }
  time_.tick = tick;
  std::vector<Awake>& awake = books_.awake();
  for (size_t i = 0; i < awake.size();) {
    if (awake[i].due <= time_.tick && !Visit(awake[i])) {
      awake[i] = awake.back();
      awake.pop_back();
    } else {
      ++i;
    }
  }
}

void Keeper::CloseSlot(uint32_t slot) {
  words_.slot.store(time_.slot | kSlotOrLater);  // from here on loops cannot say to which slot their bookings belong
  if (time_.LifeMs() > int64_t{time_.slot} * kSlotMs + kLateMs) {
    // The keeper was held up. Some of what it collects now was admitted after the end of the slot, so all of it belongs
    // to the new one. Refunds for older slots would then go to the wrong one.
    time_.slot = slot;
    time_.refunds_from = slot;
  }
  books_.Gather();
  time_.slot = slot;
  words_.slot.store(slot);
  BeginEra();
  members_.CountSilence();
  members_.TakeBackMembers();
  SetAside();
  members_.EraseIf([](const Member& member) { return member.adopted && member.Ignored(); });
}

void Keeper::ChangePeriods() {
  for (size_t w = size_t(Window::kHour); w < kWindows; ++w) {
    ChangePeriodIfOver(Window(w), time_.utc_periods[w]);
  }
  for (auto& [schedule, present] : time_.zoned_periods) {
    ChangePeriodIfOver(schedule, present);
  }
}

// A clock that is set back a little does not bring the last period back: its sums are gone. After a larger step the
// driver restores them.
void Keeper::ChangePeriodIfOver(Schedule schedule, Period& present) {
  constexpr int64_t kSmallStepS = 300;
  const uint32_t period = PeriodAt(schedule, time_.unix_s);
  if (period == present.number || PeriodAt(schedule, time_.unix_s + kSmallStepS) == present.number) {
    return;
  }

  books_.Gather();
  present = {period, time_.slot};
  for (const Index limit : books_.active()) {
    Place& place = books_[limit];
    if (ScheduleOf(place.id) != schedule) {
      continue;
    }
    Book& book = *place.book;
    const auto ended = [&](const Cell& cell) { return cell.slot != period && cell.slot != period + 1; };
    for (Cell& cell : book.cells()) {
      if (ended(cell) && cell.changed) {
        cell.version = books_.IsOwn(place, cell) ? folding_.NextVersion(place, cell, number_ + 1) : cell.version;
        ended_.push_back(books_.EntryOf(place, cell));
      }
    }
    book.Expire(ended);
    book.Reset(number_, time_.era);
    books_.Publish(limit);
  }
}

// False: it needs no further visit, because its book is settled, or was idle and is gone.
bool Keeper::Visit(Awake& awake) {
  Place& place = books_[awake.limit];
  Book& book = *place.book;
  const bool minute = WindowOf(place.id) == Window::kMinute;
  awake.due = time_.tick + (minute ? kTicksPerSecond : kVisitTicks);
  if (minute) {
    book.Expire([&](const Cell& cell) { return cell.ends <= time_.tick; });
    for (const Cell& cell : book.cells()) {
      awake.due = std::min<Tick>(awake.due, cell.ends);
    }
    book.Confirmed(least_, time_.tick > kOverTicks ? time_.tick - kOverTicks : 0);
  } else if (members_.ready() && IsCrowded(place)) {
    folding_.RenewOwnCell(awake.limit);
    folding_.Fold(awake.limit);
  }
  books_.Publish(awake.limit);
  books_.Repair(awake.limit);
  // A calendar sum that went back to 0 stays: a member that is cut off may know the old one.
  const bool calendar = IsCalendar(WindowOf(place.id));
  const bool idle = std::all_of(book.cells().begin(), book.cells().end(),
                                [&](const Cell& cell) { return cell.units == 0 && !calendar; });
  if (idle && books_.IsQuiet(awake.limit)) {
    books_.Close(awake.limit);
    return false;
  }
  book.awake = !books_.IsSettled(awake.limit);
  return book.awake;
}

}  // namespace aurora::quota
