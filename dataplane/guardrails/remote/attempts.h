// Attempts: repeats one call to a detector, and moves it to the fallbacks of its model. Thread: one at a time.
// Bounds: each target has the timeout once, for all its attempts and the pauses before them.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>

#include "dataplane/filter/call.h"
#include "dataplane/guardrails/remote/request.h"

namespace aurora::remote_guard {

// Whether the same call may succeed later. The status is 0 if there was no response.
bool IsTransient(int status);

class Attempts final : public steps::Retries {
 public:
  struct Rules {
    Duration timeout;
    int retries = 0;  // for each target
    size_t response_bytes_max = size_t{1} << 20;
    size_t first_target = 0;
  };

  // Requires: the request has a server.
  Attempts(Request request, const Rules& rules);

  steps::Call Current() override;
  std::optional<Duration> OnReply(const http::Head* head, Duration elapsed) override;

  // These describe the latest attempt.
  const Request& request() const { return targets_[current_].request; }
  size_t target() const { return current_; }
  // Whether some target has failed in a way that may pass.
  bool unavailable() const { return unavailable_; }
  Duration time_max() const { return rules_.timeout * static_cast<int64_t>(1 + targets_.front().request.fallbacks); }

 private:
  struct Target {
    Request request;
    int failures = 0;
    Duration spent = {};
    std::optional<Duration> pause = Duration();  // before its next attempt; nothing: it gets none
  };

  void AddFallbacks();

  const Rules rules_;
  std::deque<Target> targets_;
  size_t current_ = 0;
  bool unavailable_ = false;
};

}  // namespace aurora::remote_guard
