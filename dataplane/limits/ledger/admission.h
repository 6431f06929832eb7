// Admission: how a loop counts its requests against limits that all nodes share. Source: ours
// (docs/internals/ledger.md). Thread: one loop; each has its own, on the same Words. It never waits, locks or
// allocates. Errors: a refusal names the limit. Always: a request is counted in all of its limits or in none; a running
// request is given back once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/limits/ledger/words.h"

namespace aurora::quota {

// One limit that covers a request, and what the request holds of it. It lives as long as the request.
struct Booking {
  Index limit = 0;
  bool running = false;  // the limit is Window::kRunning
  uint32_t slot = 0;     // when it was booked; 0: nothing can go back
  int64_t units = 0;     // before Admit(): the cost; then: all that is booked
  int64_t first = 0;     // of that, what was booked by Admit()
};

struct Verdict {
  enum class Kind : uint8_t {
    kAdmitted,
    kLimit,        // the limit is used up
    kUnconfirmed,  // it would fit; only other nodes' confirmations or a refund are missing, for milliseconds
    kAside,        // it would fit, but not beside what is kept for members that are cut off
    kHeld,         // it would fit, but not beside what running requests have reserved of a budget
  };
  Kind kind = Kind::kAdmitted;
  bool wake = false;   // call Keeper::Step() at once instead of at its deadline
  size_t booking = 0;  // which one refused
};

class Admission {
 public:
  Admission(Words& words, size_t loop) : words_(words), refunds_(words.rings()[loop]) {}

  // The last check before the first write to a provider: whatever is refused later was counted.
  Verdict Admit(std::span<Booking> bookings);
  // What the request has cost so far, or in the end. More than booked counts from now on; less goes back to the slot in
  // which it was booked, if that still counts. Not for running requests. True: wake the keeper, as above.
  bool Settle(Booking& booking, int64_t units);
  // A running request has ended, however it ended. Later calls do nothing.
  void Release(Booking& booking);

 private:
  bool Say(Index limit, Word& word, int64_t units, int64_t weight);
  void GiveBack(const Refund& refund);
  void Undo(const Booking& booking);
  Verdict Refuse(std::span<const Booking> bookings, size_t which);

  Words& words_;
  RefundRing& refunds_;
};

}  // namespace aurora::quota
