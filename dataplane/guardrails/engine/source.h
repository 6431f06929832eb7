// Source: chooses the steps of a request by the guardrails and workflows of its snapshot. Thread: one loop.
#pragma once

#include <utility>

#include "dataplane/base/types/kept_text.h"
#include "dataplane/filter/step_list.h"
#include "dataplane/guardrails/engine/recall.h"

namespace aurora::guard {

class Source final : public steps::StepSource {
 public:
  // `keeper`: takes the texts of requests whose workflow has `audit`.
  explicit Source(model::TextKeeper keeper = {}) : keeper_(std::move(keeper)) {}
  void SetMemory(LoopMemory memory) { memory_ = std::move(memory); }
  void SetFileChecks(StoredFiles::WasChecked was_checked) { was_checked_ = was_checked; }
  void StepsFor(const steps::Request& request, const model::Snapshot& snapshot, steps::StepList& steps) override;
  StepSource::Workflow WorkflowOf(const steps::Request& request, const model::Snapshot& snapshot) const override;
  std::vector<std::string_view> ModelsWithOtherGuardrails(const steps::Request& request,
                                                          const model::Snapshot& snapshot) const override;
  std::vector<Callee> CalleesOf(const steps::Request& request, const model::Snapshot& snapshot) const override;
  std::vector<BilledModel> BilledModelsOf(const steps::Request& request,
                                          const model::Snapshot& snapshot) const override;
  bool MayDisableBudgets(std::string_view user_path, const model::Snapshot& snapshot) const override;

 private:
  const model::TextKeeper keeper_;
  LoopMemory memory_;
  StoredFiles::WasChecked was_checked_ = nullptr;
  Workspace work_;
};

}  // namespace aurora::guard
