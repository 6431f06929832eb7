// ReloadQueue: hands the calls of `aurora reload` from the control loop to the keeper's thread. Thread: any.
// Errors: none. Always: reloads are taken in the order of their arrival, and none is taken after Close.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"

namespace aurora::startup_policy {

struct Reload {
  std::string path;  // the file that the caller expects the node to read, or "" for any
  std::function<void(absl::StatusOr<std::string>)> reply;  // takes the lines to print
};

class ReloadQueue {
 public:
  void Push(Reload reload) {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(reload));
    changed_.notify_one();
  }

  // Ends the current or the next wait of Take.
  void Interrupt() {
    const std::lock_guard lock(mutex_);
    interrupted_ = true;
    changed_.notify_one();
  }

  // Returns nothing if no reload arrives in time, or as soon as the queue is closed or interrupted.
  std::optional<Reload> Take(std::chrono::nanoseconds patience) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, patience, [this] { return closed_ || interrupted_ || !waiting_.empty(); });
    interrupted_ = false;
    if (closed_ || waiting_.empty()) {
      return std::nullopt;
    }

    Reload first = std::move(waiting_.front());
    waiting_.pop_front();
    return first;
  }

  void Close() {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    changed_.notify_one();
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Reload> waiting_;
  bool closed_ = false;
  bool interrupted_ = false;
};

}  // namespace aurora::startup_policy
