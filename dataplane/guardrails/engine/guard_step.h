// GuardStep: makes a request obey a plan, and gives each of its responses a ResponseGuard.
// Source: dataplane/filter/step.h. Thread: one loop. Large content is checked on another thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/filter/step.h"
#include "dataplane/guardrails/engine/inspection.h"

namespace aurora::guard {

class ResponseGuard;

class GuardStep final : public steps::RequestFilter {
 public:
  GuardStep(Setting setting, routes::ResponseText response_text)
      : setting_(std::move(setting)), response_text_(response_text) {}

  steps::Verdict OnRequest(const steps::Request& request, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override {
    return inspection_.OnReply(status, body, work);
  }
  void OnRequestReplaced() override { inspection_.Release(); }
  std::string OnUncommonHeaders(std::string_view lines) override;
  bool took_foreign_text() const override { return inspection_.report().rewritten; }
  void AppendFileChecks(std::vector<uint64_t>& guardrails) const override;
  std::unique_ptr<steps::ResponseFilter> ForAttempt(int status) const override;
  Around ForRewritten(int status, steps::ResponseFilter& rewriter) const override;
  void AppendCacheKey(std::string& key) const override;
  size_t held_bytes() const override { return originals().bytes() + inspection_.held_bytes(); }
  void Settle(model::UsageRecord& record, bool /*responded*/) const override { inspection_.Settle(record); }

  // What was taken out of the request.
  const Originals& originals() const { return inspection_.report().originals; }

 private:
  std::unique_ptr<ResponseGuard> GuardOf(const Plan& plan) const;
  restored::Caller Caller() const;
  std::shared_ptr<const Recall> RecallSecrets() const;

  Setting setting_;
  const routes::ResponseText response_text_;
  bool download_ = false;
  std::string_view tenant_;
  const model::UsageRecord* record_ = nullptr;  // null: restored secrets are not remembered
  std::shared_ptr<const Recall> recall_;        // null: the caller has none so far
  Inspection inspection_{setting_, false};
};

}  // namespace aurora::guard
