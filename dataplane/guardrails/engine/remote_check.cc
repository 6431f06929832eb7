#include "dataplane/guardrails/engine/remote_check.h"

#include <utility>

#include "dataplane/guardrails/remote/scan.h"

namespace aurora::guard {
namespace {

bool SendsChunks(const Guardrail& guardrail) {
  return guardrail.service != nullptr && guardrail.service->chunk_bytes > 0;
}

// A request that passes anyway should not wait long for a detector that is down.
int RetriesOf(const Guardrail& guardrail) {
  return guardrail.block_on_error && !guardrail.monitor ? 3 : 1;
}

std::shared_ptr<const remote_guard::Api> ApiOf(const Guardrail& guardrail) {
  if (guardrail.service != nullptr) {
    return guardrail.service->api;
  }
  return guardrail.type == Type::kLlmJudge ? remote_guard::JudgeApi(guardrail.model, guardrail.text)
                                           : remote_guard::WebhookApi(guardrail.name);
}

void AddRemoteFinding(size_t text, remote_guard::Finding finding, RemoteResult& result) {
  RemoteResult::OfText& out = result.texts.emplace_back();
  out.text = text;
  out.rule = std::move(finding.rule);
  out.replacement = std::move(finding.replacement);
  for (remote_guard::Span& span : finding.spans) {
    out.spans.push_back({span.begin, span.end, std::move(span.rule)});
  }
}

// Calls no server.
class SkippedCheck final : public RemoteCheck {
 public:
  explicit SkippedCheck(std::string problem) { result_.problem = std::move(problem); }

  std::optional<steps::Question> Ask() override { return std::nullopt; }
  void OnReply(int /*status*/, std::string_view /*body*/) override {}
  RemoteResult TakeResult() override { return std::move(result_); }

 private:
  RemoteResult result_;
};

// Sends all texts in one call, because a judge or a webhook may decide by the whole conversation.
class WholeCheck final : public RemoteCheck {
 public:
  WholeCheck(const Guardrail& guardrail, const remote_guard::Context& context, std::span<const std::string> texts)
      : api_(ApiOf(guardrail)), texts_(texts.begin(), texts.end()) {
    remote_guard::Request request = api_->Write(context, texts_);
    result_.problem = request.problem;
    if (request.server != nullptr) {
      const remote_guard::Attempts::Rules rules{.timeout = guardrail.timeout, .retries = RetriesOf(guardrail)};
      attempts_ = std::make_shared<remote_guard::Attempts>(std::move(request), rules);
    }
  }

  std::optional<steps::Question> Ask() override {
    if (attempts_ == nullptr) {
      return std::nullopt;
    }
    const remote_guard::Request& first = attempts_->request();
    return steps::Question{.server = first.server,
                           .request = first.bytes,
                           .timeout = attempts_->time_max(),
                           .signer = first.signer,
                           .retries = attempts_};
  }

  void OnReply(int status, std::string_view body) override {
    const std::shared_ptr<const remote_guard::Attempts> attempts = std::exchange(attempts_, nullptr);
    const bool timed_out = status == 0 && body == steps::Calls::kTimedOut;
    remote_guard::Response response = api_->Read(attempts->request(), texts_, status, timed_out ? "" : body);
    result_.unavailable = remote_guard::IsTransient(status) || attempts->unavailable();
    result_.message = std::move(response.message);
    result_.problem = std::move(response.problem);
    for (size_t i = 0; i < response.findings.size(); ++i) {
      if (!response.findings[i].rule.empty()) {
        result_.blocked = true;
      } else if (!response.findings[i].empty()) {
        AddRemoteFinding(i, std::move(response.findings[i]), result_);
      }
    }
  }

  RemoteResult TakeResult() override { return std::move(result_); }

 private:
  const std::shared_ptr<const remote_guard::Api> api_;
  const std::vector<std::string_view> texts_;
  std::shared_ptr<remote_guard::Attempts> attempts_;  // null: nothing is left to send
  RemoteResult result_;
};

class ChunkedCheck final : public RemoteCheck {
 public:
  ChunkedCheck(remote_guard::Task task, std::span<const std::string> texts) : scan_(std::move(task), texts) {}

  std::optional<steps::Question> Ask() override { return scan_.Ask(); }
  void OnReply(int /*status*/, std::string_view /*body*/) override {}  // each call has had its own reply

  RemoteResult TakeResult() override {
    remote_guard::Scan::Result found = scan_.TakeResult();
    RemoteResult result;
    result.blocked = found.blocked;
    result.message = std::move(found.message);
    result.problem = std::move(found.problem);
    result.unavailable = found.unavailable;
    for (auto& [text, finding] : found.findings) {
      AddRemoteFinding(text, std::move(finding), result);
    }
    return result;
  }

 private:
  remote_guard::Scan scan_;
};

}  // namespace

size_t RemoteCheck::BytesMax(const Guardrail& guardrail) {
  return SendsChunks(guardrail) ? remote_guard::kScanBytesMax : remote_guard::kWholeBytesMax;
}

std::unique_ptr<RemoteCheck> RemoteCheck::Begin(const Guardrail& guardrail, const Subject& subject,
                                                std::span<const std::string> texts, const model::Catalog& catalog) {
  if (texts.empty()) {
    return std::make_unique<SkippedCheck>("");
  }
  if (guardrail.service != nullptr && !guardrail.service->problem.empty()) {
    return std::make_unique<SkippedCheck>(guardrail.service->problem);
  }
  remote_guard::Context context{&catalog, guardrail.server.get(), subject.output, std::string(subject.user_path)};
  if (!SendsChunks(guardrail)) {
    return std::make_unique<WholeCheck>(guardrail, context, texts);
  }
  // A monitor's conversation continues, and would send a blocked call again in every turn.
  const bool blocks = guardrail.action == Action::kBlock && !guardrail.monitor;
  return std::make_unique<ChunkedCheck>(
      remote_guard::Task{.service = guardrail.service,
                         .context = std::move(context),
                         .tenant = std::string(subject.tenant),
                         .timeout = guardrail.timeout,
                         .stops_at_verdict = guardrail.type == Type::kWebhook && blocks,
                         .retries = RetriesOf(guardrail)},
      texts);
}

}  // namespace aurora::guard
