// FramePacer: spreads the frames for each node over time. The table of 100 000 people has megabytes, and the stream
// between two control planes closes if that much waits at once.
// Pure. Thread: one. Bounds: kBytesPerSecond and kWaitingBytesMax for each node. Always: frames keep their order.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <string>

#include "dataplane/limits/ledger/types.h"

namespace aurora::limits {

class FramePacer {
 public:
  static constexpr int64_t kBytesPerSecond = 4'000'000;
  static constexpr size_t kWaitingBytesMax = size_t{256} << 20;  // more than the largest table

  // A frame that finds no room is dropped.
  void Add(quota::NodeId to, std::string frame);
  // Sends what is due.
  void Drain(Instant now, const std::function<void(quota::NodeId to, std::string frame)>& send);
  Instant NextDeadline() const;
  // Whether frames for this node wait, or did so lately that it may not have received them.
  bool IsBehind(quota::NodeId to, Instant now) const;
  // The link has ended.
  void Drop(quota::NodeId to) { queues_.erase(to); }

 private:
  struct Queue {
    std::deque<std::string> frames;
    size_t bytes = 0;
    Instant busy_until;    // when all that was sent would have left at kBytesPerSecond
    Instant behind_until;  // for IsBehind
  };
  std::map<quota::NodeId, Queue> queues_;
};

}  // namespace aurora::limits
