// Driver: the lock around the pacer, and the thread that wakes waiting requests and sends its reports.
// Thread: its own, so that neither a busy loop nor a slow disk delays a request's turn. With on any thread.
// Always: a request is woken under the lock, so never after its ticket is gone.
#pragma once

#include <functional>
#include <mutex>
#include <thread>

#include "dataplane/routing/capacity/pacer.h"
#include "shared/uv/mailbox.h"
#include "shared/uv/timer.h"

namespace aurora::capacity {

class Driver final : public Scheduler {
 public:
  // `send` is called on the driver's thread.
  Driver(const Pacer::Options& options, std::function<void(const Envelope& envelope)> send);
  ~Driver() override { Stop(); }

  void With(absl::FunctionRef<void(Pacer& pacer, Instant now)> call) override;
  // Ends the thread. With may still be called.
  void Stop();

 private:
  void Step();

  const std::function<void(const Envelope& envelope)> send_;
  uv::Loop loop_;
  uv::Mailbox mailbox_{loop_, 2};  // one Step, and the end
  uv::Timer timer_{loop_, [this] { Step(); }};
  std::mutex mutex_;
  Instant armed_ = Instant::Never();  // guarded by mutex_
  bool posted_ = false;               // guarded by mutex_
  std::thread thread_;
};

}  // namespace aurora::capacity
