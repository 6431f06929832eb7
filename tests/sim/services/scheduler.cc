#include "tests/sim/services/scheduler.h"

#include <array>
#include <deque>
#include <utility>

#include <ucontext.h>

#include "shared/base/check.h"

namespace aurora::servicesim {

class Scheduler::Fiber final : public service::Executor {
 public:
  Fiber(Scheduler& scheduler, size_t waiting_max, Alive alive)
      : scheduler_(scheduler), waiting_max_(waiting_max), alive_(std::move(alive)) {}

  bool Post(Task& task) override {
    if (!*alive_ || waiting_.size() >= waiting_max_) {
      return false;
    }

    waiting_.push_back(std::move(task));
    if (!std::exchange(busy_, true)) {
      scheduler_.After(scheduler_.Between(0, 3), alive_, [this] { Begin(); });
    }
    return true;
  }

  void Stop() override {
    AURORA_CHECK(!*alive_);
    if (sleeping_) {
      Resume();
    }
    Drain();
  }

  void Sleep(int64_t time) {
    if (*alive_) {
      scheduler_.After(time, alive_, [this] { Resume(); });
      sleeping_ = true;
      ::swapcontext(&own_, &caller_);
      sleeping_ = false;
    }
  }

 private:
  void Begin() {
    ::getcontext(&own_);
    own_.uc_stack.ss_sp = stack_.data();
    own_.uc_stack.ss_size = stack_.size();
    own_.uc_link = &caller_;

    // On 64-bit systems, glibc passes a pointer as an argument.
    void (*const drain)(Fiber*) = [](Fiber* self) { self->Drain(); };
    ::makecontext(&own_, reinterpret_cast<void (*)()>(drain), 1, this);
    Resume();
  }

  void Resume() {
    scheduler_.running_ = this;
    ::swapcontext(&caller_, &own_);
    scheduler_.running_ = nullptr;
  }

  void Drain() {
    while (!waiting_.empty()) {
      Task task = std::move(waiting_.front());
      waiting_.pop_front();
      task(/*run=*/*alive_);
    }
    busy_ = false;
  }

  Scheduler& scheduler_;
  const size_t waiting_max_;
  const Alive alive_;
  std::deque<Task> waiting_;
  bool busy_ = false;
  bool sleeping_ = false;
  ucontext_t own_{};
  ucontext_t caller_{};
  std::array<char, 256 * 1024> stack_;
};

void Scheduler::After(int64_t delay, const Alive& alive, std::function<void()> event) {
  events_.emplace(now_ + delay, std::pair(alive, std::move(event)));
}

void Scheduler::Every(int64_t interval, const Alive& alive, const std::function<void()>& event) {
  After(interval, alive, [this, interval, alive, event] {
    event();
    Every(interval, alive, event);
  });
}

void Scheduler::Run(int64_t time) {
  const int64_t end = now_ + time;
  while (!events_.empty() && events_.begin()->first <= end) {
    const auto next = events_.extract(events_.begin());
    now_ = next.key();
    if (const auto& [alive, event] = next.mapped(); *alive) {
      event();
    }
  }
  now_ = end;
}

std::unique_ptr<service::Executor> Scheduler::NewExecutor(size_t waiting_max, const Alive& alive) {
  return std::make_unique<Fiber>(*this, waiting_max, alive);
}

void Scheduler::Sleep(int64_t time) {
  AURORA_CHECK(running_ != nullptr);
  running_->Sleep(time);
}

}  // namespace aurora::servicesim
