#include "dataplane/limits/ledger/book.h"

namespace aurora::quota {

// From the newest on: nearly all changes are in the current slots.
Cell* Book::Find(uint64_t owner, uint32_t slot) {
  for (size_t i = cells_.size(); i-- > 0;) {
    if (cells_[i].slot == slot && cells_[i].owner == owner) {
      return &cells_[i];
    }
  }
  return nullptr;
}

Cell* Book::Folded(uint32_t slot) {
  for (size_t i = 0; i < cells_.size() && cells_[i].owner == kFolded; ++i) {
    if (cells_[i].slot == slot) {
      return &cells_[i];
    }
  }
  return nullptr;
}

Cell& Book::Add(uint64_t owner, uint32_t slot, Tick ends) {
  if (cells_.size() == kRecent + 1) {
    // Until now a new version alone was not saved. In a crowded book it decides what is folded.
    for (Cell& cell : cells_) {
      cell.unsaved = 1;
    }
  }
  Cell& cell = owner == kFolded ? *cells_.emplace(cells_.begin()) : cells_.emplace_back();
  cell.owner = owner;
  cell.slot = slot;
  cell.ends = ends & kEndsMask;
  return cell;
}

void Book::Told(uint64_t number, Tick now) {
  if (tellings_.empty()) {
    tellings_.push_back({0, 0, now});
  }
  // Nodes that have not heard this frame know at least the smallest of what was said before.
  while (!tellings_.empty() && tellings_.back().spent > spent) {
    tellings_.pop_back();
  }
  if (!tellings_.empty() && tellings_.back().spent == spent) {
    return;
  }
  if (tellings_.size() >= kTellingsMax) {
    // Fewer steps: the last but one comes true together with the last.
    Telling& older = tellings_[tellings_.size() - 2];
    older.number = tellings_.back().number;
    older.at = tellings_.back().at;
    tellings_.pop_back();
  }
  tellings_.push_back({number, spent, now});
}

void Book::Confirmed(uint64_t number, Tick over) {
  size_t past = 0;
  while (past + 1 < tellings_.size() && (tellings_[past + 1].number <= number || tellings_[past + 1].at < over)) {
    ++past;
  }
  tellings_.erase(tellings_.begin(), tellings_.begin() + static_cast<ptrdiff_t>(past));
  if (tellings_.size() == 1) {
    tellings_.shrink_to_fit();
  }
}

}  // namespace aurora::quota
