#include "dataplane/limits/ledger/admission.h"

#include <algorithm>

namespace aurora::quota {

Verdict Admission::Admit(std::span<Booking> bookings) {
  // Most refusals are found here, before anything is written.
  for (size_t i = 0; i < bookings.size(); ++i) {
    const int64_t units = bookings[i].units;
    if (units > 0 && words_[bookings[i].limit].free.load(std::memory_order_relaxed) < units) {
      return Refuse(bookings, i);
    }
  }
  const uint32_t slot = words_.slot.load();
  const int64_t weight = words_.weight.load();
  Verdict verdict;
  for (size_t i = 0; i < bookings.size(); ++i) {
    Booking& booking = bookings[i];
    booking.first = booking.units;
    booking.slot = slot;
    if (booking.units <= 0) {
      continue;
    }
    Word& word = words_[booking.limit];
    verdict.wake |= Say(booking.limit, word, booking.units, weight);
    if (word.free.fetch_sub(weight * booking.units) < booking.units) {
      for (size_t taken = 0; taken <= i; ++taken) {
        Undo(bookings[taken]);
      }
      return Refuse(bookings, i);
    }
  }
  if (words_.slot.load() != slot) {
    // The keeper may have booked it in either slot.
    for (Booking& booking : bookings) {
      booking.slot |= kSlotOrLater;
    }
  }
  return verdict;
}

// Tells the keeper before the units are taken. True: it should come now, because much of the limit waits for
// confirmations.
bool Admission::Say(Index limit, Word& word, int64_t units, int64_t weight) {
  const int64_t before = word.fresh.fetch_add(units);
  if (before == 0) {
    words_.MarkDirty(limit);
  }
  const int64_t hurry = word.max.load(std::memory_order_relaxed) / 16;
  return (weight - 1) * before <= hurry && (weight - 1) * (before + units) > hurry;
}

void Admission::GiveBack(const Refund& refund) {
  Word& word = words_[refund.limit];
  word.returning.fetch_add(refund.units);
  if (!refunds_.Push(refund)) {
    word.returning.fetch_sub(refund.units);
  }
}

// The keeper may have collected the units already, so they go back like those of a request that has ended.
void Admission::Undo(const Booking& booking) {
  if (booking.units <= 0) {
    return;
  }
  if (booking.running) {
    Booking copy = booking;
    Release(copy);
  } else if (booking.slot != 0) {
    const uint32_t doubt = words_.slot.load() == booking.slot ? 0 : kSlotOrLater;
    GiveBack({booking.limit, booking.slot | doubt, booking.units});
  }
}

Verdict Admission::Refuse(std::span<const Booking> bookings, size_t which) {
  const Booking& booking = bookings[which];
  const Word& word = words_[booking.limit];
  const int64_t needed = word.BeyondRefunds(booking.units);
  if (word.LeftNow() >= needed) {
    if (!words_.starved.load(std::memory_order_relaxed)) {
      words_.starved.store(true, std::memory_order_relaxed);
    }
    return {Verdict::Kind::kUnconfirmed, false, which};
  }
  return {word.Unspent() >= needed ? Verdict::Kind::kAside : Verdict::Kind::kLimit, false, which};
}

bool Admission::Settle(Booking& booking, int64_t units) {
  units = std::clamp<int64_t>(units, 0, kUnitsMax);
  const int64_t more = units - booking.units;
  booking.units = units;
  if (more > 0) {
    Word& word = words_[booking.limit];
    const int64_t weight = words_.weight.load();
    const bool wake = Say(booking.limit, word, more, weight);
    word.free.fetch_sub(weight * more);
    return wake;
  }
  const int64_t less = std::min(-more, booking.first);
  booking.first -= less;
  if (less > 0 && booking.slot != 0) {
    GiveBack({booking.limit, booking.slot, less});
  }
  return false;
}

void Admission::Release(Booking& booking) {
  if (booking.units <= 0) {
    return;
  }
  Word& word = words_[booking.limit];
  word.free.fetch_add(booking.units);
  if (word.back.fetch_add(booking.units) == 0) {
    words_.MarkDirty(booking.limit);
  }
  booking.units = 0;
}

}  // namespace aurora::quota
