// CellTable: cells that every loop finds by their id without a lock. A Cell has an atomic `id`, which is 0 while it is
// free. Thread: Find on any; Claim under the owner's lock. Bounds: kWays cells for each of kSets sets of ids.
// Always: a cell lives as long as the table. A loop may still hold one that has got another id, so it has only atomics.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>

namespace aurora::health {

template <class Cell>
class CellTable {
 public:
  Cell* Find(uint64_t id) const {
    for (const std::atomic<Cell*>& way : sets_[id % kSets]) {
      Cell* const cell = way.load();
      if (cell == nullptr || cell->id == id) {
        return cell;
      }
    }
    return nullptr;
  }

  // A free cell, which the caller prepares and then gives this id. Null: its set is full.
  Cell* Claim(uint64_t id) {
    for (std::atomic<Cell*>& way : sets_[id % kSets]) {
      if (way == nullptr) {
        way = &cells_.emplace_back();
      }
      if (way.load()->id == 0) {
        return way;
      }
    }
    return nullptr;
  }

 private:
  static constexpr size_t kSets = 256;
  static constexpr size_t kWays = 16;

  std::array<std::array<std::atomic<Cell*>, kWays>, kSets> sets_{};
  std::deque<Cell> cells_;
};

}  // namespace aurora::health
