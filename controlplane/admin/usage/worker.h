// Worker: runs slow queries on threads of its own, with one thread one after another. Thread: Post from any;
// destruction on one. Bounds: at most `waiting_max` tasks wait; further ones are refused. Always: every accepted task
// runs exactly once, with `run` false if the worker stopped before its turn.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "controlplane/service/executor.h"

namespace aurora::traffic {

class Worker final : public service::Executor {
 public:
  explicit Worker(size_t waiting_max, size_t threads = 1);
  ~Worker() override { Stop(); }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  void Stop() override;
  [[nodiscard]] bool Post(Task& task) override;

 private:
  void Run();

  const size_t waiting_max_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Task> waiting_;
  bool stop_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace aurora::traffic
