#include "dataplane/guardrails/engine/recorder.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "dataplane/base/json/json_limits.h"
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

constexpr std::string_view kNotLogged =
    "[Not logged: a guardrail has found something in this request or its response that cannot be taken out.]";

struct ResponseReading final : steps::Job {
  ResponseReading(memory::SharedBytes response, MessageParts so_far) : body(response.view), parts(std::move(so_far)) {
    input = std::move(response.owner);
  }

  static void Read(std::string_view response, MessageParts& into) {
    if (dialect::JsonTree tree; tree.Parse(response)) {
      into.ReadResponse(tree.root());
    }
  }
  void Run() override { Read(body, parts); }
  uint64_t work_bytes() const override { return dialect::TreeBytesMax(body.size()); }

  const std::string_view body;
  MessageParts parts;
};

}  // namespace

class Recorder::OfResponse final : public steps::ResponseFilter {
 public:
  explicit OfResponse(const Recorder& recorder)
      : recorder_(recorder), work_(recorder.work_), bytes_max_(recorder.keeper_.bytes_max + kRedactionMargin) {}

  uint8_t sees() const override { return kEvents | kBody; }
  steps::Verdict OnEvent(const steps::Event& event, steps::Work& work) override;
  steps::Verdict OnBody(int status, std::string_view body, steps::Work& work) override;
  steps::Verdict OnReply(int status, std::string_view body, steps::Work& work) override;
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
  std::shared_ptr<ResponseReading> job_;
  bool error_ = false;
};

bool Recorder::NeedsJob(std::string_view body) const {
  constexpr size_t kParsedBytesMax = size_t{512} << 10;  // on the loop, in a few milliseconds at worst
  return offloads_ && body.size() > (found_.empty() ? kParsedBytesMax : kAsideBytes);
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

steps::Verdict Recorder::OfResponse::OnBody(int status, std::string_view body, steps::Work& work) {
  error_ = status >= 400;
  if (!body.empty()) {  // an MCP stream has several messages, of which some have no text
    answer_ = body.substr(0, bytes_max_);
  }
  if (!recorder_.keeper_.transcribe || error_) {
    return steps::Verdict::kPass;
  }
  if (recorder_.NeedsJob(body)) {
    work.shared = work.Keep(body);  // The chain keeps the body too, and must not copy it again.
    job_ = std::make_shared<ResponseReading>(work.shared, parts_);
    return work.Ask({.timeout = kAsideMax, .job = job_});
  }
  ResponseReading::Read(body, parts_);
  return steps::Verdict::kPass;
}

steps::Verdict Recorder::OfResponse::OnReply(int status, std::string_view /*body*/, steps::Work& /*work*/) {
  const std::shared_ptr<ResponseReading> job = std::move(job_);
  if (status == 0) {  // The other threads are busy.
    ResponseReading::Read(job->body, parts_);
  } else {
    parts_ = std::move(job->parts);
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

void Recorder::SearchAsResponse(std::string_view text, FoundValues& found) const {
  if (plan_ == nullptr) {
    return;
  }
  found.Search(plan_->output.stages, text);
  for (const std::shared_ptr<const Plan>& monitor : plan_->monitors) {
    found.Search(monitor->output.stages, text);
  }
}

void Recorder::Log(const model::UsageRecord& record, const std::string& response, const MessageParts* parts) const {
  if (!record.metered || (request_.empty() && response.empty())) {
    return;  // without a row in the usage log nobody would find it
  }

  // The request is filtered again, because a value may have been found only in its response.
  FoundValues found = found_;
  if (found.in_stream()) {
    SearchAsResponse(request_, found);
    SearchAsResponse(response, found);
    for (size_t i = 0; parts != nullptr && i < parts->parts().size(); ++i) {
      SearchAsResponse(parts->parts()[i].text, found);
    }
  }
  const LogFilter filter(found);
  const auto redact = [&](std::string_view text) {
    const std::string taken_out = guard_ == nullptr ? std::string(text) : guard_->originals().TakenOutOf(text);
    return filter.Hide(filter.HideInTexts(taken_out, /*output=*/true).value_or(taken_out));
  };

  if (keeper_.transcribe && found.complete()) {
    model::Transcript transcript;
    transcript.request_id = record.request_id.view();
    transcript.at_us = record.started_unix_us;
    transcript.instructions = filter.Hide(transcript_.instructions);
    transcript.input = filter.Hide(transcript_.input);
    transcript.output = parts == nullptr ? "" : parts->Output(redact, record.outcome != model::Outcome::kSuccess);
    keeper_.transcribe(std::move(transcript));
  }

  model::KeptText kept;
  kept.at_us = record.started_unix_us;
  kept.request_id = record.request_id.view();
  kept.auth_key_id = record.auth_key_id.view();
  kept.user_path = record.user_path.view();
  if (found.complete()) {
    kept.request = CutText(filter.Hide(request_), keeper_.bytes_max);
    kept.answer = redact(response);

    // A long response was cut off, perhaps inside a value, and placeholders may have moved that end into the log.
    const bool may_end_in_value = !found.empty() && response.size() >= keeper_.bytes_max + kRedactionMargin;
    const size_t safe = kept.answer.size() - (may_end_in_value ? std::min(kept.answer.size(), kRedactionMargin) : 0);
    kept.answer = CutText(std::move(kept.answer), std::min(safe, keeper_.bytes_max));
  } else {
    kept.request = kNotLogged;
  }
  keeper_.keep(std::move(kept));
}

struct RequestRecorder::Reading final : steps::Job {
  Reading(std::string_view request, const Recorder& recorder)
      : body(request),
        bytes_max(recorder.keeper_.bytes_max),
        transcribes(recorder.keeper_.transcribe != nullptr),
        found(recorder.found_) {}

  // The values are taken out first, because an excerpt may cut one in two.
  void Run() override {
    const std::optional<std::string> filtered = LogFilter(found).HideInTexts(body, /*output=*/false);
    const std::string_view text = filtered.has_value() ? std::string_view(*filtered) : body;

    dialect::JsonTree tree;
    const bool is_long = text.size() > bytes_max;
    const dialect::Json root = (is_long || transcribes) && tree.Parse(text) ? tree.root() : dialect::Json();
    excerpt = is_long ? ExcerptOfRequest(root, bytes_max) : "";
    if (excerpt.empty()) {
      excerpt = text.substr(0, bytes_max + kRedactionMargin);
    }
    if (transcribes && root) {
      transcript = TranscribeRequest(root, bytes_max);
    }
  }
  uint64_t work_bytes() const override {
    return found.empty() ? dialect::TreeBytesMax(body.size()) : WorkBytesFor(body.size());
  }

  const std::string_view body;
  const size_t bytes_max;
  const bool transcribes;
  const FoundValues found;
  std::string excerpt;
  model::Transcript transcript;
};

steps::Verdict RequestRecorder::OnRequest(const steps::Request& request, steps::Work& work) {
  if (!request.body.starts_with('{')) {  // Media and files are no text.
    return steps::Verdict::kPass;
  }
  if (recorder_.NeedsJob(request.body)) {
    memory::SharedBytes kept = work.Keep(request.body);
    job_ = std::make_shared<Reading>(kept.view, recorder_);
    job_->input = std::move(kept.owner);
    return work.Ask({.timeout = kAsideMax, .job = job_});
  }

  Reading here(request.body, recorder_);
  here.Run();
  Take(here);
  return steps::Verdict::kPass;
}

steps::Verdict RequestRecorder::OnReply(int status, std::string_view /*body*/, steps::Work& /*work*/) {
  const std::shared_ptr<Reading> job = std::move(job_);
  if (status == 0) {  // Busy threads must not let a prompt escape the log.
    Reading here(job->body, recorder_);
    here.Run();
    Take(here);
  } else {
    job->input = nullptr;  // so that the request can be changed in place
    Take(*job);
  }
  return steps::Verdict::kPass;
}

void RequestRecorder::Take(Reading& done) {
  recorder_.request_ = std::move(done.excerpt);
  recorder_.transcript_ = std::move(done.transcript);
}

}  // namespace aurora::guard
