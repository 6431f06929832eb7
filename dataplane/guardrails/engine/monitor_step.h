// MonitorStep: runs a guardrail and discards its verdicts, so that only the usage record shows what it would have done.
// Source: dataplane/filter/step.h. Thread: one loop. Always: it changes and blocks nothing.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "dataplane/guardrails/engine/guard_step.h"

namespace aurora::guard {

class MonitorStep final : public steps::RequestFilter {
 public:
  // `setting` has one of Plan::monitors.
  MonitorStep(Setting setting, routes::ResponseText response_text)
      : calls_server_(!setting.plan.output.judges.empty()), guard_(std::move(setting), response_text) {}

  steps::Verdict OnRequest(const steps::Request& request, steps::Work& work) override {
    return Discard(guard_.OnRequest(request, work));
  }
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override {
    return Discard(guard_.OnReply(status, body, work));
  }
  std::unique_ptr<steps::ResponseFilter> ForAttempt(int status) const override;
  void AppendFileChecks(std::vector<uint64_t>& guardrails) const override { guard_.AppendFileChecks(guardrails); }
  size_t held_bytes() const override { return guard_.held_bytes(); }
  void Settle(model::UsageRecord& record, bool responded) const override { guard_.Settle(record, responded); }

 private:
  steps::Verdict Discard(steps::Verdict verdict);

  const bool calls_server_;  // for a response
  GuardStep guard_;
};

}  // namespace aurora::guard
