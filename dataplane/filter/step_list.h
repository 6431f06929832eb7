// StepList: the filters that a workflow has for one request, in order. Thread: one loop.
// Memory: a request without filters allocates nothing.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/filter/step.h"

namespace aurora::steps {

struct StepList {
  template <class Filter, class... Arguments>
  Filter& Add(Arguments&&... arguments) {
    filters.push_back(std::make_unique<Filter>(std::forward<Arguments>(arguments)...));
    return static_cast<Filter&>(*filters.back());
  }

  // What the request's workflow switches off.
  struct Features {
    const void* rules = nullptr;  // differs between requests that obey different guardrails of one snapshot
    bool usage = true;     // a row in the usage table
    bool fallback = true;  // targets of a later order may be tried
    bool cache = true;     // the answer may come from the response cache, and may be kept there
    bool budget = true;    // the budgets of the key and its user path count; rate limits always do
    bool calls_model = false;  // a guardrail does, so StepSource::BilledModelsOf may return some
  };
  std::vector<std::unique_ptr<RequestFilter>> filters;
  [[no_unique_address]] Features features;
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
    bool fallback = true;      // Features::fallback
  };
  virtual Workflow WorkflowOf(const Request& /*request*/, const model::Snapshot& /*snapshot*/) const { return {}; }
  // The provider's models with other guardrails than this request's. "" stands for all without a workflow of their own.
  virtual std::vector<std::string_view> ModelsWithOtherGuardrails(const Request& /*request*/,
                                                                  const model::Snapshot& /*snapshot*/) const {
    return {};
  }
  // A server that the steps of a request call, and without which they cannot be enforced.
  struct Callee {
    std::string_view server;      // the name of a provider or of a guardrail's own server
    std::string_view model = {};  // Instead of `server`, if no provider of this node serves the model that is called.
  };
  // The result points into the snapshot.
  virtual std::vector<Callee> CalleesOf(const Request& /*request*/, const model::Snapshot& /*snapshot*/) const {
    return {};
  }
  struct BilledModel {
    std::string_view provider;
    std::string_view name;
  };
  // The models whose responses to the guardrails of a request are charged to it. The result points into the snapshot.
  virtual std::vector<BilledModel> BilledModelsOf(const Request& /*request*/,
                                                  const model::Snapshot& /*snapshot*/) const {
    return {};
  }
  // Whether some workflow that can apply to this user path switches budgets off.
  virtual bool MayDisableBudgets(std::string_view /*user_path*/, const model::Snapshot& /*snapshot*/) const {
    return false;
  }
};

}  // namespace aurora::steps
