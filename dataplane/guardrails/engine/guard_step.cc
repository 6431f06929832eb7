#include "dataplane/guardrails/engine/guard_step.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "dataplane/guardrails/engine/event_check.h"

namespace aurora::guard {
namespace {

using steps::Verdict;

// A stream that is larger than this cannot wait for its judges.
constexpr size_t kStreamMax = size_t{16} << 20;
// Large bodies wait for each other.
constexpr Duration kAsideMax = Duration::Seconds(60);

}  // namespace

// A passage with all that it needs on another thread.
class GuardStep::Aside final : public steps::Job {
 public:
  Aside(std::shared_ptr<const model::Catalog> catalog, const Plan& plan, const Passage::Subject& subject,
        std::string_view content, size_t inline_bytes_max)
      : passage(std::move(catalog), plan, subject, content), large(content.size() > inline_bytes_max) {}

  void Run() override {
    Workspace work;
    work.cancelled = cancelled;
    state = reply ? passage.OnReply(reply->first, reply->second, work, report) : passage.Run(work, report);
  }
  uint64_t work_bytes() const override { return WorkBytesFor(passage.content().size()); }

  Passage passage;
  const bool large;
  std::optional<std::pair<int, std::string>> reply;  // to the passage's question
  Report report;
  Passage::State state = Passage::State::kDone;
};

Verdict GuardStep::Block(bool output, steps::Work& work) const {
  const Guardrail& by = *report_.blocked;
  const std::string what = output ? "answer" : "request";
  std::string message = report_.reason.empty() ? by.message : report_.reason;
  if (report_.failed) {
    message = "Guardrail '" + by.name + "' cannot check this " + what + ", and its on_error is block.";
  } else if (message.empty()) {
    message = "Guardrail '" + by.name + "' blocked this " + what + ".";
  } else {
    message += " (guardrail '" + by.name + "')";
  }
  work.error = {400, "guardrail_violation", work.arena.Copy(message), ""};
  return Verdict::kBlock;
}

// on_error does not apply: the requests of another key could keep the thread busy, and so switch a guardrail off.
Verdict GuardStep::RejectAsBusy(bool output, steps::Work& work) {
  const auto applies =
      std::find_if(plan_.guardrails.begin(), plan_.guardrails.end(),
                   [output](const GuardrailPtr& one) { return output ? one->output || one->restore : one->input; });
  report_.blocked = (applies == plan_.guardrails.end() ? plan_.guardrails.front() : *applies).get();
  const std::string message = "Guardrail '" + report_.blocked->name + "' could not check this " +
                              (output ? "response" : "request") + " in time, because the gateway is busy. Try again.";
  work.error = {503, "guardrail_busy", work.arena.Copy(message), ""};
  return Verdict::kBlock;
}

Verdict GuardStep::Begin(const Passage::Subject& subject, std::string_view content, steps::Work& work) {
  run_ = std::make_shared<Aside>(catalog_, plan_, subject, content, offloads_ ? kOffloadBytes : kAsideBytes);
  borrows_ = work.input_stays;
  if (run_->large) {
    KeepContent();
    return RunAside(work);
  }
  return Act(run_->passage.Run(work_, report_), work);
}

void GuardStep::KeepContent() {
  if (!borrows_) {
    run_->passage.Keep();
  }
}

Verdict GuardStep::RunAside(steps::Work& work) {
  run_->report = std::exchange(report_, {});
  aside_ = true;
  question_ = {.timeout = kAsideMax, .job = run_};
  work.question = &question_;
  return Verdict::kAsk;
}

Verdict GuardStep::Act(Passage::State state, steps::Work& work) {
  Passage& passage = run_->passage;
  switch (state) {
    case Passage::State::kAsks:
      KeepContent();
      work.question = passage.question();
      return Verdict::kAsk;
    case Passage::State::kBlocked:
      return Block(passage.output(), work);
    case Passage::State::kDone:
      break;
  }
  if (!passage.changed()) {
    run_ = nullptr;
    return Verdict::kPass;
  }
  work.text = passage.content();
  work.edits = passage.edits();
  return Verdict::kReplace;
}

Verdict GuardStep::OnReply(int status, std::string_view body, steps::Work& work) {
  if (const std::shared_ptr<EventCheck> event = std::move(event_)) {
    question_.job = nullptr;
    if (status == 0) {
      return RejectAsBusy(true, work);
    }
    stream_ = std::move(event->stream);
    report_ = std::move(event->report);
    text_ += event->out;
    return AfterEvent(event->passed, event->raw, work);
  }
  if (!aside_) {
    if (run_->large) {
      run_->reply.emplace(status, body);
      return RunAside(work);
    }
    return Act(run_->passage.OnReply(status, body, work_, report_), work);
  }
  aside_ = false;
  question_.job = nullptr;
  if (status == 0) {  // the other thread still has it, or has not begun
    return RejectAsBusy(std::exchange(run_, nullptr)->passage.output(), work);
  }
  report_ = std::move(run_->report);
  return Act(run_->state, work);
}

Verdict GuardStep::OnRequest(const steps::Request& request, steps::Work& work) {
  offloads_ = request.offloads;
  report_.tenant = request.key->id;
  if (request.rules().response_text == routes::ResponseText::kReadIfText) {
    response_form_ = Form::kStored;
  }
  if (!plan_.missing.empty()) {
    work.error = {503, "guardrail_missing",
                  work.arena.Copy("The workflow of this request needs the guardrail '" + plan_.missing +
                                  "', which does not exist."),
                  ""};
    return Verdict::kBlock;
  }
  if (request.body.empty() || (plan_.input.empty() && plan_.prompts.empty())) {
    return Verdict::kPass;
  }
  return Begin({.route = &request.rules(),
                .dialect_there = request.dialect_there,
                .user_path = user_path_,
                .takes_edits = request.takes_edits},
               request.body, work);
}

Verdict GuardStep::OnEvent(const steps::Event& event, steps::Work& work) {
  if (stream_ == nullptr) {
    stream_ = std::make_unique<StreamCheck>(plan_, work_);
  }
  const bool judged = !plan_.output.judges.empty();  // nothing may go out before the judges have read all
  if (!judged) {
    text_.clear();
  }
  if (!offloads_ || event.raw.size() <= kAsideBytes) {
    return AfterEvent(stream_->Take(event, text_, report_), event.raw, work);
  }
  event_ = std::make_shared<EventCheck>();
  event_->catalog = catalog_;
  event_->stream = std::move(stream_);
  event_->raw = event.raw;
  event_->report = report_;
  question_ = {.timeout = kAsideMax, .job = event_};
  work.question = &question_;
  return Verdict::kAsk;
}

Verdict GuardStep::AfterEvent(bool passed, std::string_view raw, steps::Work& work) {
  if (!passed) {
    return Block(true, work);
  }
  if (!plan_.output.judges.empty()) {
    return text_.size() > kStreamMax && !Unreadable(plan_, true, report_) ? Block(true, work) : Verdict::kHold;
  }
  work.text = text_;
  return text_ == raw ? Verdict::kPass : Verdict::kReplace;
}

Verdict GuardStep::OnEnd(steps::Work& work) {
  const bool judged = !plan_.output.judges.empty();
  if (!judged) {
    text_.clear();
  }
  if (stream_ != nullptr && !stream_->End(text_, report_)) {
    return Block(true, work);
  }
  if (judged && !text_.empty()) {
    return Begin({.output = true, .form = Form::kStream, .checked = true, .user_path = user_path_}, text_, work);
  }
  work.text = text_;
  return text_.empty() ? Verdict::kPass : Verdict::kReplace;
}

Verdict GuardStep::OnAnswer(int status, std::string_view body, steps::Work& work) {
  // An error is the provider's own text, unless it quotes the model's output as Groq does.
  if (body.empty() || (status >= 300 && body.find("\"failed_generation\"") == std::string_view::npos)) {
    return Verdict::kPass;
  }
  if (status == 206 && !Unreadable(plan_, true, report_)) {  // a match may lie in two ranges
    return Block(true, work);
  }
  return Begin({.output = true, .form = response_form_, .user_path = user_path_}, body, work);
}

void GuardStep::OnResponseDropped() {
  run_ = nullptr;
  event_ = nullptr;
  stream_ = nullptr;
  text_.clear();
}

// Requests that differ only in their personal data are equal once they are redacted, but their responses are not.
void GuardStep::AppendCacheKey(std::string& key) const {
  report_.originals.AppendTo(key);
  const std::vector<const Guardrail*>& judges = plan_.output.judges;
  if (std::any_of(judges.begin(), judges.end(), [](const Guardrail* one) { return one->type == Type::kWebhook; })) {
    key += user_path_;  // a webhook may decide by it
  }
}

size_t GuardStep::held_bytes() const {
  return report_.originals.bytes() + text_.size() + (run_ == nullptr || aside_ ? 0 : run_->passage.content().size());
}

void GuardStep::Settle(model::UsageRecord& record) const {
  using model::Guarded;
  const Guardrail* by = report_.blocked != nullptr ? report_.blocked : report_.skipped;
  record.guarded = report_.blocked != nullptr || !plan_.missing.empty() ? Guarded::kBlocked
                   : report_.skipped != nullptr                         ? Guarded::kSkipped
                   : report_.redacted                                   ? Guarded::kRedacted
                   : report_.checked                                    ? Guarded::kPassed
                                                                        : Guarded::kNot;
  record.guardrail = by == nullptr ? std::string_view() : by->lasting_name;
}

}  // namespace aurora::guard
