// TimerHeap: all deadlines of one loop, in one binary heap with one uv timer. Thread: one loop.
// Moving a deadline to a later time costs nothing: the entry stays in its place and is moved when its old time comes.
// So a successful request touches the heap only about once in a keep-alive period.
// Always: an entry is disarmed before it is destroyed; its destructor does that.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "shared/base/check.h"
#include "shared/base/time.h"

namespace aurora::loop {

class TimerHeap;

class TimerEntry {
 public:
  TimerEntry() = default;
  TimerEntry(const TimerEntry&) = delete;
  TimerEntry& operator=(const TimerEntry&) = delete;
  virtual ~TimerEntry();

  virtual void OnDeadline() = 0;  // may arm the entry again or destroy it

 private:
  friend class TimerHeap;
  static constexpr uint32_t kOut = 0xffffffff;
  TimerHeap* heap_ = nullptr;
  Instant at_ = Instant::Never();
  uint32_t index_ = kOut;
};

class TimerHeap {
 public:
  void Arm(TimerEntry& entry, Instant at) {
    entry.at_ = at;
    if (at == Instant::Never()) {
      return;  // the entry stays in the heap and is dropped when its old time comes
    }
    if (entry.index_ == TimerEntry::kOut) {
      entry.heap_ = this;
      entry.index_ = static_cast<uint32_t>(heap_.size());
      heap_.push_back({at, &entry});
      Up(entry.index_);
    } else if (at < heap_[entry.index_].at) {
      heap_[entry.index_].at = at;
      Up(entry.index_);
    }
  }

  void Disarm(TimerEntry& entry) {
    entry.at_ = Instant::Never();
    if (entry.index_ != TimerEntry::kOut) {
      Remove(entry.index_);
    }
  }

  // When to call PopDue next: at or before the earliest deadline.
  Instant Next() const { return heap_.empty() ? Instant::Never() : heap_.front().at; }

  // Removes and returns one due entry, or null. Entries with a later deadline are put back.
  TimerEntry* PopDue(Instant now) {
    while (!heap_.empty() && heap_.front().at <= now) {
      TimerEntry* entry = heap_.front().entry;
      if (entry->at_ <= now) {
        Remove(0);
        entry->at_ = Instant::Never();
        return entry;
      }
      if (entry->at_ == Instant::Never()) {
        Remove(0);
      } else {
        heap_.front().at = entry->at_;
        Down(0);
      }
    }
    return nullptr;
  }

  size_t size() const { return heap_.size(); }

 private:
  struct Node {
    Instant at;
    TimerEntry* entry;
  };

  void Place(size_t i, Node node) {
    heap_[i] = node;
    node.entry->index_ = static_cast<uint32_t>(i);
  }
  void Up(size_t i) {
    const Node node = heap_[i];
    while (i > 0 && node.at < heap_[(i - 1) / 2].at) {
      Place(i, heap_[(i - 1) / 2]);
      i = (i - 1) / 2;
    }
    Place(i, node);
  }
  void Down(size_t i) {
    const Node node = heap_[i];
    for (;;) {
      size_t child = 2 * i + 1;
      if (child >= heap_.size()) {
        break;
      }
      if (child + 1 < heap_.size() && heap_[child + 1].at < heap_[child].at) {
        ++child;
      }
      if (heap_[child].at >= node.at) {
        break;
      }
      Place(i, heap_[child]);
      i = child;
    }
    Place(i, node);
  }
  void Remove(size_t i) {
    heap_[i].entry->index_ = TimerEntry::kOut;
    const Node last = heap_.back();
    heap_.pop_back();
    if (i < heap_.size()) {
      Place(i, last);
      Up(i);
      Down(last.entry->index_);
    }
  }

  std::vector<Node> heap_;
};

inline TimerEntry::~TimerEntry() {
  if (heap_ != nullptr) {
    heap_->Disarm(*this);
  }
}

}  // namespace aurora::loop
