#include "dataplane/routing/pacing/driver.h"

#include <utility>

namespace aurora::capacity {

Driver::Driver(const Pacer::Options& options, std::function<void(const Envelope& envelope)> send)
    : Scheduler(options), send_(std::move(send)), thread_([this] { loop_.Run(); }) {}

void Driver::Stop() {
  if (thread_.joinable()) {
    while (!mailbox_.Post([this] { loop_.Stop(); })) {
      std::this_thread::yield();
    }
    thread_.join();
    mailbox_.Close();
  }
}

void Driver::With(absl::FunctionRef<void(Pacer& pacer, Instant now)> call) {
  const std::lock_guard lock(mutex_);
  call(pacer(), uv::Loop::Now());
  for (const std::function<void()>& wake : pacer().TakeWakes()) {
    wake();
  }
  if (pacer().NextDeadline() < armed_ && !std::exchange(posted_, true)) {
    (void)mailbox_.Post([this] { Step(); });
  }
}

void Driver::Step() {
  std::vector<Envelope> envelopes;
  With([&](Pacer& pacer, Instant now) {
    envelopes = pacer.Step(now);
    posted_ = false;
    armed_ = pacer.NextDeadline();
    timer_.StartAt(armed_);
  });
  for (const Envelope& envelope : envelopes) {
    send_(envelope);
  }
}

}  // namespace aurora::capacity
