// Control: what the control plane is to the node of a history about access. It writes the Rules as a policy, records
// the owners of stored objects, and has the filters that rewrite models. Thread: one. Lifetime: it outlives its Node.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "dataplane/filter/step_list.h"
#include "dataplane/objects/registry/ledger.h"
#include "tests/sim/connection/access/plan.h"

namespace aurora::connsim {

class Control final : public steps::StepSource, public objects::Ledger {
 public:
  using Publish = std::function<void(std::shared_ptr<const model::Snapshot>)>;

  Control(const AccessPlan& plan, model::CountedLimits limits, Publish publish);

  void Enforce(const Rules& rules);
  // Returns true if a filter has changed the request of this errand.
  bool HasRewritten(size_t errand) const { return rewritten_[errand] != 0; }

  void StepsFor(const steps::Request& request, const model::Snapshot& snapshot, steps::StepList& steps) override;
  Workflow WorkflowOf(const steps::Request& request, const model::Snapshot& snapshot) const override;

  void Record(std::vector<objects::Object> objects, Done done) override;
  void Forget(const objects::Object& /*object*/) override {}
  void Charge(objects::Bill /*bill*/) override {}
  void Look(objects::ObjectPtr /*job*/, Done done) override { done(kDone); }

 private:
  void PublishLatest();

  const AccessPlan& plan_;
  const model::CountedLimits limits_;
  const Publish publish_;
  objects::RegistryBuilder registry_;
  model::Snapshot latest_;
  std::vector<int> rewritten_;  // how often, for each errand
};

}  // namespace aurora::connsim
