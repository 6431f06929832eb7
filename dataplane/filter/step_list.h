// StepList: the steps of one exchange, in order.
// Thread: one loop. Memory: no allocation; a list holds kMax steps. Lifetime: the list calls LetGo() for its steps when
// it is destroyed.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/filter/step.h"
#include "shared/base/check.h"

namespace aurora::steps {

class StepList {
 public:
  static constexpr size_t kMax = 10;

  StepList() = default;
  ~StepList() { Keep(0); }
  StepList(const StepList&) = delete;
  StepList& operator=(const StepList&) = delete;

  void Add(Step& step) {
    AURORA_CHECK(count_ < kMax);
    steps_[count_++] = &step;
    sees_ |= step.sees();
  }
  // Removes all steps except the first n.
  void Keep(size_t n) {
    if (count_ > n) {
      Drop(n);
    }
  }

  // Everything that at least one step wants to see: a mask of Step::Sees.
  uint8_t sees() const { return sees_; }
  // What the request's workflow switches off.
  struct Features {
    bool usage = true;     // a row in the usage table
    bool fallback = true;  // other providers may be tried
    bool cache = true;     // the answer may come from the response cache, and may be kept there
    bool budget = true;    // the budgets of the key and its user path count; rate limits always do
    const void* rules = nullptr;  // differs between requests that obey different guardrails of one snapshot
  };
  Features features;

  size_t size() const { return count_; }
  Step& operator[](size_t i) const { return *steps_[i]; }

 private:
  void Drop(size_t n);

  std::array<Step*, kMax> steps_;
  uint8_t count_ = 0;
  uint8_t sees_ = 0;
};

// Chooses the steps of a request by the current policy. Thread: one loop.
class StepSource {
 public:
  virtual ~StepSource() = default;
  virtual void StepsFor(const Request& request, const model::Snapshot& snapshot, StepList& steps) = 0;

  // What StepsFor would choose for this target, without making the steps.
  struct Workflow {
    const void* id = nullptr;  // equal for targets of one request that get the same steps
    bool budget = true;        // Features::budget
  };
  virtual Workflow WorkflowOf(const Request& /*request*/, const model::Snapshot& /*snapshot*/) const { return {}; }
  // The other models of the target's provider whose workflow has guardrails that differ from this request's.
  virtual std::vector<std::string_view> ModelsWithOtherGuardrails(const Request& /*request*/,
                                                                  const model::Snapshot& /*snapshot*/) const {
    return {};
  }
  // Whether some workflow that can apply to this user path switches budgets off.
  virtual bool MayDisableBudgets(std::string_view /*user_path*/, const model::Snapshot& /*snapshot*/) const {
    return false;
  }
};

}  // namespace aurora::steps
