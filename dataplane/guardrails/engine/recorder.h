// AnswerRecorder, RequestRecorder: keep what was asked and answered, as the guardrails left it, for a workflow with
// `audit`. Source: docs/guardrails.md#workflows; dataplane/filter/step.h.
// The request passes the steps in their order and the answer in the reverse one. So there is one step before the
// guardrails and one behind them.
// Thread: one loop. Lifetime: each deletes itself when the exchange lets go of its steps. The request has been recorded
// by then. Bounds: model::TextKeeper::bytes_max for each text.
// Always: what pii_redact took out of the request stays out, also where the client's answer gets it back.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/base/types/kept_text.h"
#include "dataplane/filter/step.h"
#include "dataplane/guardrails/engine/guard_step.h"
#include "dataplane/guardrails/engine/stream_check.h"

namespace aurora::guard {

class AnswerRecorder final : public steps::Step {
 public:
  // `answers`: the answer of this endpoint has texts.
  AnswerRecorder(const model::TextKeeper& keeper, bool answers, Workspace& work)
      : keeper_(keeper), answers_(answers), work_(work) {}

  void SetGuard(const GuardStep* guard) { guard_ = guard; }
  void SetRequest(std::string_view body);

  uint8_t sees() const override { return answers_ ? kEvents | kAnswer : 0; }
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override;
  steps::Verdict OnAnswer(int status, std::string_view body, steps::Work& work) override;
  void OnResponseDropped() override { answer_.clear(); }
  void Settle(model::UsageRecord& record) const override;
  void LetGo() override { delete this; }

 private:
  void AddText(const Text& text);

  const model::TextKeeper& keeper_;
  const bool answers_;
  Workspace& work_;
  const GuardStep* guard_ = nullptr;  // null: there are no guardrails
  std::string request_;
  std::string answer_;
  uint64_t stream_ = 0;  // the text that the last event continued
};

class RequestRecorder final : public steps::Step {
 public:
  explicit RequestRecorder(AnswerRecorder& recorder) : recorder_(recorder) {}

  uint8_t sees() const override { return kRequest; }
  steps::Verdict OnRequest(const steps::Request& request, steps::Work& work) override;
  void LetGo() override { delete this; }

 private:
  AnswerRecorder& recorder_;
};

}  // namespace aurora::guard
