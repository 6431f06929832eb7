// Environment: what admission and settlement need of their loop: the policy, the time, memory and the counters.
// Thread: one loop. The driver updates the times and `snapshot` only between callbacks.
#pragma once

#include <cstdint>
#include <memory>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/base/types/usage_clock.h"
#include "dataplane/proxy/admission/calibration.h"
#include "dataplane/proxy/admission/model_history.h"
#include "shared/base/time.h"

namespace aurora::charges {
class Charges;  // dataplane/limits/admission/charges.h
}

namespace aurora::health {
class Health;  // dataplane/routing/health/health.h
}

namespace aurora::memory {
class Arena;  // dataplane/base/memory/arena.h
}

namespace aurora::steps {
class StepSource;  // dataplane/filter/step_list.h
}

namespace aurora::admission {

struct Trial;  // dataplane/proxy/admission/trial.h

// Whether this node's policy is current enough to admit requests
// (docs/internals/replication.md#when-a-node-admits-requests).
enum class Readiness : uint8_t { kOpen, kUnsynced, kStale };

struct Environment {
  std::shared_ptr<const model::Snapshot> snapshot;
  Instant now;  // monotonic
  int64_t unix_us = 0;
  Readiness admission = Readiness::kOpen;
  Instant next_refusal_row;             // before it, no request with a revoked or expired key gets a usage row
  memory::Arena* arena = nullptr;       // scratch memory of one callback
  health::Health* health = nullptr;     // circuit breakers and credential cooldowns
  charges::Charges* charges = nullptr;  // null: limits and budgets are not counted here
  steps::StepSource* steps = nullptr;   // null: no policy so far has had filters
  const model::UsageClock* usage_clock = nullptr;  // null: usage is dated by `unix_us`
  Trial* trial = nullptr;                          // null: requests are real, and not only explained
  Calibration calibration;
  ModelHistory history;

  int64_t UsageTimeUs() const { return usage_clock == nullptr ? unix_us : usage_clock->Correct(unix_us, now); }
};

}  // namespace aurora::admission
