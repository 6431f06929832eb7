// ResponseGuard: makes the response of one attempt obey a plan. Source: dataplane/filter/step.h.
// Thread: one loop. Large content is checked on another thread.
// Bounds: a stream waits for its judges up to kJudgedStreamMax. Beyond it their `on_error` decides.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/filter/step.h"
#include "dataplane/guardrails/engine/inspection.h"
#include "dataplane/guardrails/engine/stream_check.h"

namespace aurora::guard {

inline constexpr size_t kJudgedStreamMax = size_t{16} << 20;

struct EventCheck;

class ResponseGuard final : public steps::ResponseFilter {
 public:
  ResponseGuard(Setting setting, Form form, const Originals& originals, std::string_view tenant)
      : setting_(std::move(setting)),
        form_(form),
        judged_(!setting_.plan.output.judges.empty()),
        inspection_(setting_, true) {
    inspection_.report().originals = originals;
    inspection_.report().tenant = tenant;
  }
  // Its output goes to `translation`, and then to `behind`. Both outlive its calls.
  void Precede(steps::ResponseFilter& translation, ResponseGuard& behind);
  // `recall` is called when the first secret is restored.
  void RememberWith(std::function<Recall()> recall) { recall_ = std::move(recall); }

  uint8_t sees() const override { return idle_ ? kBody : kEvents | kBody; }
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override;
  steps::Verdict OnEnd(steps::Work& work) override;
  steps::Verdict OnBody(int status, std::string_view body, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override;
  size_t held_bytes() const override {
    return (judged_ ? text_.size() : 0) + inspection_.held_bytes() + (stream_ == nullptr ? 0 : stream_->queued_bytes());
  }
  void Settle(model::UsageRecord& record) const override { inspection_.Settle(record); }

 private:
  void InformTranslation() const;
  void InformLog() const;
  bool FailsInTranslation(std::string_view body) const;
  Form FormOfError(std::string_view body) const;
  steps::Verdict AfterInspection(steps::Verdict verdict, steps::Work& work);
  steps::Verdict Release(steps::Verdict verdict, steps::Work& work) {
    return inspection_.report().originals.has_newly_restored() ? Remember(verdict, work) : verdict;
  }
  steps::Verdict Remember(steps::Verdict verdict, steps::Work& work);
  steps::Verdict AfterEvent(bool passed, std::string_view raw, steps::Work& work);

  const Setting setting_;
  const Form form_;
  steps::ResponseFilter* translation_ = nullptr;  // gets its output; null: the client does
  ResponseGuard* behind_ = nullptr;
  bool may_idle_ = false;  // a guard before the translation has the same checks
  bool idle_ = false;      // so far, it would only read the texts again that have passed there
  int status_ = 0;         // of a whole response
  bool judged_;            // nothing may go out before the judges have read all
  Inspection inspection_;
  std::unique_ptr<StreamCheck> stream_;
  std::shared_ptr<EventCheck> event_;  // while another thread checks it; it has `stream_` then
  std::string text_;                   // what the latest event has returned; if `judged_`, the stream so far

  std::function<Recall()> recall_;
  std::unique_ptr<Memorizer> memorizer_;
  // The verdict and its text, while other nodes are told of the secrets in it.
  std::optional<std::pair<steps::Verdict, std::string_view>> delayed_;
};

}  // namespace aurora::guard
