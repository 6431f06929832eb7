#include "dataplane/guardrails/engine/recorder.h"

#include <algorithm>

#include "dataplane/guardrails/content/events.h"
#include "dataplane/guardrails/content/excerpt.h"
#include "dataplane/http/payload/frame.h"

namespace aurora::guard {
namespace {

std::string CutText(std::string text, size_t bytes_max) {
  if (text.size() > bytes_max) {
    size_t end = bytes_max;
    while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U) {
      --end;
    }
    text.resize(end);
  }
  return text;
}

}  // namespace

class Recorder::OfResponse final : public steps::ResponseFilter {
 public:
  explicit OfResponse(const Recorder& recorder)
      : recorder_(recorder), work_(recorder.work_), bytes_max_(recorder.keeper_.bytes_max + kRedactionMargin) {}

  uint8_t sees() const override { return kEvents | kBody; }
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override;
  steps::Verdict OnBody(int status, std::string_view body, steps::Work& work) override;
  void Settle(model::UsageRecord& record) const override;

 private:
  void AddText(const Text& text);

  const Recorder& recorder_;
  Workspace& work_;
  const size_t bytes_max_;
  std::string answer_;
  uint64_t stream_ = 0;  // the text that the last event continued
  Items items_;
  MessageParts parts_{recorder_.keeper_.bytes_max};
  bool error_ = false;
};

// Media and files are no text.
void Recorder::SetRequest(std::string_view body) {
  if (body.starts_with('{')) {
    request_ = body.size() > keeper_.bytes_max ? ExcerptOfRequest(body, keeper_.bytes_max) : "";
    if (request_.empty()) {
      request_ = body.substr(0, keeper_.bytes_max + kRedactionMargin);
    }
    if (keeper_.transcribe) {
      transcript_ = TranscribeRequest(body, keeper_.bytes_max);
    }
  }
}

void Recorder::OfResponse::AddText(const Text& text) {
  if (text.stream != stream_ && !answer_.empty()) {
    answer_ += '\n';
  }
  stream_ = text.stream;
  answer_ += PlainOf(text, work_.plain).substr(0, bytes_max_);
}

steps::Verdict Recorder::OfResponse::OnEvent(const steps::Event& event, steps::Work&) {
  const bool full = answer_.size() >= bytes_max_;
  if ((full && !recorder_.keeper_.transcribe) || event.data.empty() || !work_.json.Parse(event.data)) {
    return steps::Verdict::kPass;
  }
  if (recorder_.keeper_.transcribe) {
    parts_.ReadResponse(work_.json.root());
  }
  if (full) {
    return steps::Verdict::kPass;
  }
  const llm::Frame frame = event.raw.starts_with('\0') ? llm::ReadFrame(event.raw) : llm::Frame();
  work_.texts.Clear();
  EventTexts read;
  ReadEvent(work_.json.root(), frame.type, items_, read, work_.texts);
  for (const EventTexts::Part& part : read.parts) {
    AddText(part.text);
  }
  return steps::Verdict::kPass;
}

steps::Verdict Recorder::OfResponse::OnBody(int status, std::string_view body, steps::Work&) {
  error_ = status >= 400;
  if (!body.empty()) {  // an MCP stream has several messages, of which some have no text
    answer_ = body.substr(0, bytes_max_);
  }
  if (dialect::JsonTree tree; recorder_.keeper_.transcribe && !error_ && tree.Parse(body)) {
    parts_.ReadResponse(tree.root());
  }
  return steps::Verdict::kPass;
}

void Recorder::OfResponse::Settle(model::UsageRecord& record) const {
  const auto got_credential = [&record](const model::Provider& provider) {
    return provider.client_credential && provider.name == record.provider.view();
  };
  const bool withheld = (error_ || !record.error.view().empty()) && recorder_.catalog_ != nullptr &&
                        std::ranges::any_of(recorder_.catalog_->providers, got_credential);
  withheld ? recorder_.Log(record, "") : recorder_.Log(record, answer_, &parts_);
}

std::unique_ptr<steps::ResponseFilter> Recorder::ForAttempt(int /*status*/) const {
  return answers_ ? std::make_unique<OfResponse>(*this) : nullptr;
}

void Recorder::Settle(model::UsageRecord& record, bool responded) const {
  if (!responded || !answers_) {
    Log(record, "");
  }
}

void Recorder::Log(const model::UsageRecord& record, const std::string& response, const MessageParts* parts) const {
  if (!record.metered || (request_.empty() && response.empty())) {
    return;  // without a row in the usage log nobody would find it
  }
  const auto redact = [this](std::string_view text) {
    return guard_ == nullptr ? std::string(text) : guard_->originals().TakenOutOf(text);
  };
  if (keeper_.transcribe) {
    model::Transcript transcript = transcript_;
    transcript.request_id = record.request_id.view();
    transcript.at_us = record.started_unix_us;
    transcript.output = parts == nullptr ? "" : parts->Output(redact, record.outcome != model::Outcome::kSuccess);
    keeper_.transcribe(std::move(transcript));
  }
  model::KeptText kept;
  kept.at_us = record.started_unix_us;
  kept.request_id = record.request_id.view();
  kept.auth_key_id = record.auth_key_id.view();
  kept.request = CutText(request_, keeper_.bytes_max);
  kept.answer = CutText(redact(response), keeper_.bytes_max);
  keeper_.keep(std::move(kept));
}

steps::Verdict RequestRecorder::OnRequest(const steps::Request& request, steps::Work&) {
  recorder_.SetRequest(request.body);
  return steps::Verdict::kPass;
}

}  // namespace aurora::guard
