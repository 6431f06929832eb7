// SimulatedScheduler: the pacer of one node on the simulated clock. Thread: one.
#pragma once

#include "dataplane/routing/capacity/pacer.h"
#include "shared/uv/timer.h"

namespace aurora::connsim {

class SimulatedScheduler final : public capacity::Scheduler {
 public:
  SimulatedScheduler() : Scheduler({}) {}

  void With(absl::FunctionRef<void(capacity::Pacer&, Instant)> call) override {
    call(pacer(), uv::Loop::Now());
    for (const auto& wake : pacer().TakeWakes()) {
      wake();
    }
    timer_.StartAt(pacer().NextDeadline());
  }

  // The requests that wait or run.
  size_t Holders() {
    size_t count = 0;
    for (const capacity::QuotaStatus& quota : pacer().Status(uv::Loop::Now())) {
      count += quota.waiting + static_cast<size_t>(quota.running);
    }
    return count;
  }

 private:
  uv::Loop loop_;
  uv::Timer timer_{loop_, [this] { With([](capacity::Pacer& own, Instant now) { own.Step(now); }); }};
};

}  // namespace aurora::connsim
