// Scheduler: simulated time, and executors whose tasks may block in it. Each executor has a stack of its own, and the
// seed alone decides their order. Thread: one. Units: milliseconds.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <random>

#include "controlplane/service/executor.h"

namespace aurora::servicesim {

// It is false once the process has been killed, and the events of that process are then dropped.
using Alive = std::shared_ptr<bool>;

class Scheduler {
 public:
  explicit Scheduler(uint64_t seed) : random_(seed) {}

  int64_t now() const { return now_; }
  int64_t Between(int64_t low, int64_t high) {
    return low + static_cast<int64_t>(random_() % static_cast<uint64_t>(high - low + 1));
  }

  void After(int64_t delay, const Alive& alive, std::function<void()> event);
  void Every(int64_t interval, const Alive& alive, const std::function<void()>& event);
  void Run(int64_t time);

  std::unique_ptr<service::Executor> NewExecutor(size_t waiting_max, const Alive& alive);
  // Suspends the running task. It returns at once in a killed process, whose tasks only unwind.
  void Sleep(int64_t time);

 private:
  class Fiber;

  std::mt19937_64 random_;
  int64_t now_ = 0;
  std::multimap<int64_t, std::pair<Alive, std::function<void()>>> events_;
  Fiber* running_ = nullptr;
};

}  // namespace aurora::servicesim
