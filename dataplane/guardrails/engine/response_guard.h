// ResponseGuard: makes the response of one attempt obey a plan. Source: dataplane/filter/step.h.
// Thread: one loop. Large content is checked on another thread.
// Bounds: a stream waits for its judges up to kJudgedStreamMax. Beyond it their `on_error` decides.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "dataplane/filter/step.h"
#include "dataplane/guardrails/engine/inspection.h"
#include "dataplane/guardrails/engine/stream_check.h"
#include "dataplane/guardrails/engine/translation_watch.h"

namespace aurora::guard {

inline constexpr size_t kJudgedStreamMax = size_t{16} << 20;

struct EventCheck;

class ResponseGuard final : public steps::ResponseFilter {
 public:
  ResponseGuard(const Setting& setting, Form form, const Originals& originals, std::string_view tenant)
      : setting_(setting), form_(form), judged_(!setting.plan.output.judges.empty()), inspection_(setting, true) {
    inspection_.report().originals = originals;
    inspection_.report().tenant = tenant;
  }

  uint8_t sees() const override { return kEvents | kBody; }
  std::shared_ptr<dialect::Observer> ObserveTranslation() override;
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override;
  steps::Verdict OnEnd(steps::Work& work) override;
  steps::Verdict OnBody(int status, std::string_view body, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override;
  size_t held_bytes() const override;
  void Settle(model::UsageRecord& record) const override { inspection_.Settle(record); }

 private:
  bool PassesWatch();
  steps::Verdict AfterJunctions(steps::Verdict verdict, steps::Work& work);
  Form FormOfError(std::string_view body) const;
  steps::Verdict KeepErrorStatus(steps::Verdict verdict, steps::Work& work) const;
  steps::Verdict AfterEvent(bool passed, std::string_view raw, steps::Work& work);

  const Setting& setting_;
  const Form form_;
  int status_ = 0;  // of a whole response
  bool judged_;     // nothing may go out before the judges have read all
  Inspection inspection_;
  std::shared_ptr<TranslationWatch> watch_;  // null: the response is relayed, or only restored
  std::string junctions_;                    // those of `watch_`, while the judges read them
  std::unique_ptr<StreamCheck> stream_;
  std::shared_ptr<EventCheck> event_;  // while another thread checks it; it has `stream_` then
  std::string text_;                   // what the latest event has returned; if `judged_`, the stream so far
};

}  // namespace aurora::guard
