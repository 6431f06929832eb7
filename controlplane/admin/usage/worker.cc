#include "controlplane/admin/usage/worker.h"

#include <utility>

namespace aurora::traffic {

Worker::Worker(size_t waiting_max, size_t threads) : waiting_max_(waiting_max) {
  threads_.reserve(threads);
  for (size_t i = 0; i < threads; ++i) {
    threads_.emplace_back([this]() noexcept { Run(); });
  }
}

void Worker::Stop() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) {
    thread.join();
  }
  threads_.clear();
  for (Task& task : waiting_) {
    task(false);
  }
  waiting_.clear();
}

bool Worker::Post(Task& task) {
  {
    const std::lock_guard lock(mutex_);
    if (stop_ || waiting_.size() >= waiting_max_) {
      return false;
    }
    waiting_.push_back(std::move(task));
    changed_.notify_one();  // under the lock: once the task is done, its owner may destroy the worker
  }
  return true;
}

void Worker::Run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stop_ || !waiting_.empty(); });
    if (stop_) {
      return;
    }
    Task task = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    task(true);
    task = nullptr;  // destroys what the task holds on this thread, outside the lock
    lock.lock();
  }
}

}  // namespace aurora::traffic
