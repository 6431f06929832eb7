// GuardStep: makes one request and its answer obey a plan. Source: dataplane/filter/step.h.
// Thread: one loop. Large content is checked on another thread. Lifetime: the step deletes itself.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/filter/step.h"
#include "dataplane/guardrails/engine/passage.h"
#include "dataplane/guardrails/engine/plan.h"
#include "dataplane/guardrails/engine/stream_check.h"

namespace aurora::guard {

// Checking this much against ten patterns and for personal data takes about a millisecond.
inline constexpr size_t kAsideBytes = 64 * 1024;
// With steps::Request::offloads. The worst text of this size takes a few milliseconds.
inline constexpr size_t kOffloadBytes = 8 * 1024;

struct EventCheck;

class GuardStep final : public steps::Step {
 public:
  // `answers`: the answer of this endpoint has texts. `user_path` must live as long as the exchange.
  GuardStep(std::shared_ptr<const model::Catalog> catalog, const Plan& plan, bool answers, std::string_view user_path,
            Workspace& work)
      : sees_(static_cast<uint8_t>(kRequest | (answers && !plan.output.empty() ? kEvents | kAnswer : 0))),
        catalog_(std::move(catalog)),
        plan_(plan),
        user_path_(user_path),
        work_(work) {}

  uint8_t sees() const override { return sees_; }
  steps::Verdict OnRequest(const steps::Request& request, steps::Work& work) override;
  void OnRequestReplaced() override { run_ = nullptr; }
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override;
  steps::Verdict OnEnd(steps::Work& work) override;
  steps::Verdict OnAnswer(int status, std::string_view body, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override;
  void OnResponseDropped() override;
  void AppendCacheKey(std::string& key) const override;
  size_t held_bytes() const override;
  void Settle(model::UsageRecord& record) const override;
  void LetGo() override { delete this; }
  // The text without what pii_redact took out of the request.
  std::string WithoutOriginals(std::string text) const { return report_.originals.TakenOutOf(std::move(text)); }

 private:
  class Aside;

  steps::Verdict Begin(const Passage::Subject& subject, std::string_view content, steps::Work& work);
  void KeepContent();
  steps::Verdict RunAside(steps::Work& work);
  steps::Verdict Act(Passage::State state, steps::Work& work);
  steps::Verdict AfterEvent(bool passed, std::string_view raw, steps::Work& work);
  steps::Verdict Block(bool output, steps::Work& work) const;
  steps::Verdict RejectAsBusy(bool output, steps::Work& work);

  const uint8_t sees_;
  const std::shared_ptr<const model::Catalog> catalog_;
  const Plan& plan_;
  const std::string_view user_path_;
  Workspace& work_;
  Report report_;  // empty while another thread has it
  std::shared_ptr<Aside> run_;
  std::shared_ptr<EventCheck> event_;  // while another thread checks it; it has `stream_` then
  bool offloads_ = false;
  Form response_form_ = Form::kBody;
  bool borrows_ = false;      // the content of `run_` stays valid without a copy
  bool aside_ = false;        // another thread has `run_`
  steps::Question question_;  // that asks for it
  std::unique_ptr<StreamCheck> stream_;
  std::string text_;  // what the latest event has returned; with judges, the stream so far
};

}  // namespace aurora::guard
