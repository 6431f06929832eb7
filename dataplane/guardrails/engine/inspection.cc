#include "dataplane/guardrails/engine/inspection.h"

#include <algorithm>
#include <optional>
#include <vector>

namespace aurora::guard {

using steps::Verdict;

namespace {

// A file's name and a server's message may hold what the guardrails are there to hide, so only the client gets them.
enum class Audience : bool { kClient, kLog };

std::string DetailOf(const Report& report, Audience audience) {
  if (!report.named_cause.empty() && audience == Audience::kClient) {
    return report.named_cause;
  }
  if (!report.cause.empty() || report.rule.empty()) {
    return report.cause;
  }
  const Place& place = report.findings.place();
  return "The rule '" + report.rule + "' matched" + (place.member.empty() ? "" : " in " + place.ToString()) + ".";
}

std::string ErrorOf(const Report& report, bool output, Audience audience) {
  const Guardrail& by = *report.blocked;
  const std::string what = output ? "response" : "request";
  std::string message = report.reason.empty() || audience == Audience::kLog ? by.message : report.reason;
  if (report.failed) {
    message = "Guardrail '" + by.name + "' cannot check this " + what + ", and its on_error is block.";
  } else if (message.empty()) {
    message = "Guardrail '" + by.name + "' blocked this " + what + ".";
  } else {
    message += " (guardrail '" + by.name + "')";
  }

  if (const std::string detail = DetailOf(report, audience); !detail.empty()) {
    message += (message.ends_with('.') ? " " : ". ") + detail;
  }
  return message;
}

// The most severe result, and the guardrail that the log names with it.
std::pair<model::Guarded, const Guardrail*> ResultOf(const Plan& plan, const Report& report) {
  using model::Guarded;
  const bool monitor = !plan.guardrails.empty() && plan.guardrails.front()->monitor;
  if (monitor && (report.blocked != nullptr || report.redacted || !report.findings.entries().empty())) {
    return {Guarded::kMonitored, plan.guardrails.front().get()};
  }
  if (report.blocked != nullptr || !plan.missing.empty()) {
    return {Guarded::kBlocked, report.blocked};
  }
  if (report.skipped != nullptr) {
    return {Guarded::kSkipped, report.skipped};
  }
  if (report.withheld != nullptr) {
    return {Guarded::kWithheld, report.withheld};
  }
  return {report.redacted ? Guarded::kRedacted : report.checked ? Guarded::kPassed : Guarded::kNot, nullptr};
}

}  // namespace

// A passage with all that it needs on another thread.
class Inspection::Aside final : public steps::Job {
 public:
  Aside(const Setting& setting, const Passage::Subject& subject, std::string_view content)
      : passage(setting.catalog, setting.plan, subject, content),
        bytes(content.size()),
        large(bytes > (setting.offloads ? kOffloadBytes : kAsideBytes)) {}

  void Run() override {
    Workspace work;
    work.cancelled = cancelled;
    state = reply ? passage.OnReply(reply->first, reply->second, work, report) : passage.Run(work, report);
  }
  uint64_t work_bytes() const override { return WorkBytesFor(bytes); }

  Passage passage;
  const size_t bytes;
  const bool large;
  std::optional<std::pair<int, std::string>> reply;  // to the passage's question
  Report report;
  Passage::State state = Passage::State::kDone;
};

Verdict Inspection::Block(steps::Work& work) const {
  work.error = {400, "guardrail_violation", work.arena.Copy(ErrorOf(report_, output_, Audience::kClient)), ""};
  work.retryable = report_.retryable;
  return Verdict::kBlock;
}

// on_error does not apply: the requests of another key could keep the thread busy, and so switch a guardrail off.
Verdict Inspection::RejectAsBusy(steps::Work& work) {
  const std::vector<GuardrailPtr>& guardrails = setting_.plan.guardrails;
  const auto applies = std::find_if(guardrails.begin(), guardrails.end(), [this](const GuardrailPtr& one) {
    return output_ ? one->output || one->restore : one->input;
  });
  report_.blocked = (applies == guardrails.end() ? guardrails.front() : *applies).get();
  report_.failed = true;
  const std::string message = "Guardrail '" + report_.blocked->name + "' could not check this " +
                              (output_ ? "response" : "request") + " in time, because the gateway is busy. Try again.";
  work.error = {503, "guardrail_busy", work.arena.Copy(message), ""};
  return Verdict::kBlock;
}

Verdict Inspection::Begin(const Passage::Subject& subject, std::string_view content, steps::Work& work) {
  run_ = std::make_shared<Aside>(setting_, subject, content);
  return Start(work);
}

Verdict Inspection::BeginStream(std::string events, steps::Work& work) {
  const Passage::Subject subject{
      .output = true, .form = Form::kStream, .checked = true, .user_path = setting_.user_path};
  run_ = std::make_shared<Aside>(setting_, subject, events);
  run_->passage.Become(std::move(events));
  return Start(work);
}

Verdict Inspection::Start(steps::Work& work) {
  const Passage::State state = run_->large ? Passage::State::kAsks : run_->passage.Run(setting_.work, report_);
  if (state == Passage::State::kAsks) {
    run_->input = run_->passage.Keep(work);
  }
  return run_->large ? RunAside(work) : Act(state, work);
}

Verdict Inspection::RunAside(steps::Work& work) {
  run_->report = std::exchange(report_, {});
  aside_ = true;
  return work.Ask({.timeout = kAsideMax, .job = run_});
}

Verdict Inspection::Act(Passage::State state, steps::Work& work) {
  Passage& passage = run_->passage;
  if (state == Passage::State::kAsks) {
    return work.Ask(passage.TakeQuestion());
  }
  run_->input = nullptr;  // so that the request can be changed in place
  if (report_.found.has_value()) {
    setting_.found->Take(*report_.found);
  }
  if (state == Passage::State::kBlocked) {
    return Block(work);
  }
  if (!passage.changed()) {
    Release();
    return Verdict::kPass;
  }
  work.edits = passage.edits();
  work.text = work.edits.empty() ? passage.content() : std::string_view();
  if (run_->large && !work.text.empty()) {
    work.shared = {work.text, run_};
  }
  return Verdict::kReplace;
}

Verdict Inspection::OnReply(int status, std::string_view body, steps::Work& work) {
  if (!std::exchange(aside_, false)) {
    if (run_->large) {
      run_->reply.emplace(status, body);
      return RunAside(work);
    }
    return Act(run_->passage.OnReply(status, body, setting_.work, report_), work);
  }
  if (status == 0) {  // the other thread still has it, or has not begun
    Release();
    return RejectAsBusy(work);
  }
  report_ = std::move(run_->report);
  return Act(run_->state, work);
}

size_t Inspection::held_bytes() const {
  if (run_ == nullptr) {
    return 0;
  }
  return output_ ? run_->bytes : aside_ ? 0 : run_->passage.content().size();  // a job shares the request
}

void Inspection::Settle(model::UsageRecord& record) const {
  if (const auto [guarded, by] = ResultOf(setting_.plan, report_); guarded > record.guarded) {
    record.guarded = guarded;
    record.guardrail = by == nullptr ? setting_.plan.missing : by->name;
  }
  if (!report_.problem.empty() && (record.guardrail_problem.empty() || report_.blocked != nullptr)) {
    record.guardrail_problem = report_.problem;
  }
  const auto add = [&](const Findings::Entry& entry) {
    record.findings.Add({.guardrail = entry.by->name,
                         .rule = entry.rule,
                         .effect = entry.effect,
                         .monitored = entry.by->monitor,
                         .place = output_ ? "response" : entry.place.member,
                         .index = entry.place.index});
  };
  if (report_.blocked != nullptr) {
    if (!report_.blocked->monitor && !(report_.reason.empty() && report_.named_cause.empty())) {
      record.error = ErrorOf(report_, output_, Audience::kLog);
    }
    const bool located = !report_.rule.empty();
    add({report_.blocked, report_.rule, report_.failed && !located ? model::Effect::kFailed : model::Effect::kBlocked,
         located ? report_.findings.place() : Place()});
  }
  std::ranges::for_each(report_.findings.entries(), add);
  report_.findings.secrets().AddTo(record);
}

}  // namespace aurora::guard
