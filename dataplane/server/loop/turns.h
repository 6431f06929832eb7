// Turns: divides the time of a loop between API keys. While the loop keeps up, every request starts at once. When an
// iteration runs long, further requests queue, and the keys take turns in slices, with I/O between the slices.
// Thread: one loop. Pure: time comes in. Memory: none while no request waits.
// Always: the small requests of a key start in the order in which they arrived, and so do its large ones. Those wait
// while the key owes time.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <map>

#include "shared/base/time.h"

namespace aurora::loop {

class TurnTaker {
 public:
  virtual ~TurnTaker() = default;
  // Returns what counts for this slice besides the time of the call, such as a read in the next iteration.
  virtual Duration OnTurn() = 0;
  bool awaits_turn() const { return queue_ != nullptr; }

 private:
  friend class Turns;
  std::list<TurnTaker*>* queue_ = nullptr;
  std::list<TurnTaker*>::iterator place_;
};

class Turns {
 public:
  static constexpr Duration kSlice = Duration::Millis(2);
  // Some work on a large body cannot leave the loop, such as copying it. A key whose request keeps the loop busy for
  // longer than this at once owes kDebtFactor times the excess, so that such stalls stay rare.
  static constexpr Duration kStallFree = Duration::Millis(30);
  static constexpr int64_t kDebtFactor = 100;
  static constexpr Duration kDebtMax = Duration::Seconds(20);

  // True: any request may start now, whatever its key.
  bool Open(Instant now) {
    began_ = began_ < now ? began_ : now;
    return idle() && now - began_ < kSlice;
  }
  // After Open has returned false. True: the request may start all the same. Otherwise Next will return it.
  bool Enter(TurnTaker& taker, uint32_t key, bool large, Instant now);
  // Does nothing if `taker` does not wait.
  static void Leave(TurnTaker& taker);

  // An iteration has ended.
  void EndIteration() { began_ = Instant::Never(); }
  // The request that starts next. Null: none may.
  TurnTaker* Next(Instant now);

  // A large request of this key has kept the loop busy for `time`.
  void Stalled(uint32_t key, Duration time, Instant now);

  bool idle() const { return keys_.empty(); }

 private:
  struct Key {
    std::list<TurnTaker*> small;
    std::list<TurnTaker*> large;
    Instant owes_until;
    bool large_next = false;
  };
  Key& Find(uint32_t key);

  Instant began_ = Instant::Never();  // the first request of this iteration
  std::map<uint32_t, Key> keys_;      // those that wait or owe
  std::deque<uint32_t> order_;        // of keys_
};

}  // namespace aurora::loop
