#include "dataplane/limits/driver/frame_pacer.h"

#include <algorithm>
#include <utility>

namespace aurora::limits {
namespace {

constexpr Duration kBurst = Duration::Millis(50);
constexpr Duration kInTransit = Duration::Seconds(2);

}  // namespace

void FramePacer::Add(quota::NodeId to, std::string frame) {
  Queue& queue = queues_[to];
  if (queue.bytes + frame.size() <= kWaitingBytesMax) {
    queue.bytes += frame.size();
    queue.frames.push_back(std::move(frame));
  }
}

void FramePacer::Drain(Instant now, const std::function<void(quota::NodeId to, std::string frame)>& send) {
  for (auto& [to, queue] : queues_) {
    while (!queue.frames.empty() && queue.busy_until <= now + kBurst) {
      const size_t size = queue.frames.front().size();
      queue.bytes -= size;
      queue.busy_until =
          std::max(queue.busy_until, now) + Duration::Micros(static_cast<int64_t>(size) * 1'000'000 / kBytesPerSecond);
      send(to, std::move(queue.frames.front()));
      queue.frames.pop_front();
    }
    if (!queue.frames.empty()) {
      queue.behind_until = now + kInTransit;
    }
  }
}

Instant FramePacer::NextDeadline() const {
  Instant next = Instant::Never();
  for (const auto& [to, queue] : queues_) {
    if (!queue.frames.empty()) {
      next = std::min(next, queue.busy_until - kBurst);
    }
  }
  return next;
}

bool FramePacer::IsBehind(quota::NodeId to, Instant now) const {
  const auto queue = queues_.find(to);
  return queue != queues_.end() && now < queue->second.behind_until;
}

}  // namespace aurora::limits
