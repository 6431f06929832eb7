#include "dataplane/guardrails/engine/response_guard.h"

#include <algorithm>
#include <array>
#include <utility>

#include "dataplane/guardrails/engine/event_check.h"
#include "dataplane/http/payload/json_members.h"

namespace aurora::guard {

using steps::Verdict;

namespace {

// A status does not prove what the body is, so one line of JSON data anywhere, or a frame, is enough.
bool MayHaveEvents(std::string_view body) {
  constexpr std::string_view kField = "data:";
  for (size_t at = body.find(kField); at != std::string_view::npos; at = body.find(kField, at + 1)) {
    const bool begins_line = at == 0 || body[at - 1] == '\n' || body[at - 1] == '\r' || body[at - 1] == '\xBF';
    const std::string_view value =
        body.substr(std::min(body.find_first_not_of(" \t", at + kField.size()), body.size()));
    if (begins_line && value.substr(0, 1).find_first_of("{[\"") == 0 && !value.starts_with("[DONE]")) {
      return true;
    }
  }
  return body.starts_with('\0');
}

// An error can quote the model's output, as Groq's do, or be a whole response.
bool MayHaveOutput(std::string_view body) {
  const std::string_view object = body.substr(std::min(body.find('{'), body.size()));
  return std::ranges::any_of(std::array{R"("failed_generation")", R"("candidates":)", R"("choices":)", R"("delta":)"},
                             [body](const char* name) { return body.find(name) != std::string_view::npos; }) ||
         std::ranges::any_of(std::array{"choices", "candidates", "content", "output", "text", "message.content"},
                             [object](const char* name) { return !llm::FindMember(object, name).empty(); });
}

}  // namespace

Verdict ResponseGuard::OnEvent(const steps::Event& event, steps::Work& work) {
  if (stream_ == nullptr) {
    stream_ = std::make_unique<StreamCheck>(setting_.plan, setting_.work);
  }
  if (!judged_) {
    text_.clear();
    if (text_.capacity() > kJudgedStreamMax) [[unlikely]] {
      text_.shrink_to_fit();
    }
  }
  if (!setting_.offloads || event.raw.size() <= kAsideBytes) {
    return AfterEvent(stream_->Take(event, text_, inspection_.report()), event.raw, work);
  }
  event_ = std::make_shared<EventCheck>();
  event_->stream = std::move(stream_);
  event_->raw = event.raw;
  event_->report = inspection_.report();
  return work.Ask({.timeout = kAsideMax, .job = event_});
}

Verdict ResponseGuard::OnReply(int status, std::string_view body, steps::Work& work) {
  const std::shared_ptr<EventCheck> event = std::move(event_);
  if (event == nullptr) {
    return inspection_.OnReply(status, body, work);
  }
  if (status == 0) {
    return inspection_.RejectAsBusy(work);
  }
  stream_ = std::move(event->stream);
  inspection_.report() = std::move(event->report);
  text_ += event->out;
  return AfterEvent(event->passed, event->raw, work);
}

Verdict ResponseGuard::AfterEvent(bool passed, std::string_view raw, steps::Work& work) {
  if (passed && judged_ && text_.size() > kJudgedStreamMax) {
    judged_ = false;
    passed = std::ranges::all_of(setting_.plan.output.judges,
                                 [this](const Guardrail* judge) { return inspection_.report().Fail(*judge); });
  }
  if (!passed) {
    return inspection_.Block(work);
  }
  work.text = text_;
  return judged_ ? Verdict::kHold : text_ == raw ? Verdict::kPass : Verdict::kReplace;
}

Verdict ResponseGuard::OnEnd(steps::Work& work) {
  if (!judged_) {
    text_.clear();
  }
  if (stream_ != nullptr && !stream_->End(text_, inspection_.report())) {
    return inspection_.Block(work);
  }
  if (judged_ && !text_.empty()) {
    return inspection_.BeginStream(std::exchange(text_, {}), work);
  }
  work.text = text_;
  return text_.empty() ? Verdict::kPass : Verdict::kReplace;
}

Verdict ResponseGuard::OnBody(int status, std::string_view body, steps::Work& work) {
  if (status >= 300 && MayHaveEvents(body)) {
    return inspection_.Begin({.output = true, .form = Form::kStream, .user_path = setting_.user_path}, body, work);
  }
  if (body.empty() || (status >= 300 && !MayHaveOutput(body))) {  // an error is the provider's own text
    return Verdict::kPass;
  }
  if (status == 206 && !Unreadable(setting_.plan, true, inspection_.report())) {  // a match may lie in two ranges
    return inspection_.Block(work);
  }
  return inspection_.Begin({.output = true, .form = form_, .user_path = setting_.user_path}, body, work);
}

}  // namespace aurora::guard
