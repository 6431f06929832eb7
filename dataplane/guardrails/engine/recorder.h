// Recorder, RequestRecorder: log the request and its response, as the guardrails left them, for a workflow with
// `audit`. Source: docs/guides/guardrails.md#workflows; dataplane/filter/step.h. The request passes the filters in
// their order and the response in the reverse one. So Recorder stands before the guardrails and RequestRecorder behind
// them.
// Thread: one loop; a job reads a long body.
// Bounds: model::TextKeeper::bytes_max for each text.
// Always: no value that a guardrail has found is logged, whatever was done with it. That includes what a monitor has
// let pass, and what the client's response gets back.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "dataplane/base/types/kept_text.h"
#include "dataplane/filter/step.h"
#include "dataplane/guardrails/content/transcript.h"
#include "dataplane/guardrails/engine/guard_step.h"
#include "dataplane/guardrails/engine/stream_check.h"

namespace aurora::guard {

class Recorder final : public steps::RequestFilter {
 public:
  // `answers`: the response of this endpoint has texts.
  // `offloads`: see steps::Request.
  Recorder(const model::TextKeeper& keeper, bool answers, bool offloads, Workspace& work)
      : keeper_(keeper), answers_(answers), offloads_(offloads), work_(work) {}

  // `plan` is the one with the monitors, or null.
  void SetGuard(const GuardStep* guard, const Plan* plan) {
    guard_ = guard;
    plan_ = plan;
  }
  // For Setting::found.
  FoundValues* found() { return &found_; }
  // The errors of its providers with `client_credential` are not logged, because they may repeat the credential.
  void SetCatalog(const std::shared_ptr<const model::Catalog>& catalog) { catalog_ = catalog; }

  bool sees_request() const override { return false; }
  std::unique_ptr<steps::ResponseFilter> ForAttempt(int status) const override;
  void Settle(model::UsageRecord& record, bool responded) const override;

 private:
  friend class RequestRecorder;
  class OfResponse;

  // Whether a body is too long to be read on the loop.
  bool NeedsJob(std::string_view body) const;

  // Adds what the checks of responses find in this text.
  void SearchAsResponse(std::string_view text, FoundValues& found) const;
  void Log(const model::UsageRecord& record, const std::string& response, const MessageParts* parts = nullptr) const;

  const model::TextKeeper& keeper_;
  const bool answers_;
  const bool offloads_;
  Workspace& work_;
  const GuardStep* guard_ = nullptr;  // null: there are no guardrails
  const Plan* plan_ = nullptr;
  FoundValues found_;
  std::shared_ptr<const model::Catalog> catalog_;
  std::string request_;
  model::Transcript transcript_;  // without the response
};

class RequestRecorder final : public steps::RequestFilter {
 public:
  explicit RequestRecorder(Recorder& recorder) : recorder_(recorder) {}

  steps::Verdict OnRequest(const steps::Request& request, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override;

 private:
  struct Reading;

  void Take(Reading& done);

  Recorder& recorder_;
  std::shared_ptr<Reading> job_;
};

}  // namespace aurora::guard
