#include "dataplane/guardrails/engine/passage.h"

#include <algorithm>
#include <map>
#include <utility>

#include "dataplane/guardrails/content/talk.h"
#include "dataplane/guardrails/engine/prompt.h"
#include "dataplane/guardrails/engine/readings.h"
#include "dataplane/guardrails/engine/structure.h"
#include "shared/base/utf8.h"

namespace aurora::guard {
namespace {

std::string Lines(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& text : texts) {
    out += text;
    out += text.ends_with('\n') ? "" : "\n";
  }
  return out;
}

// False: a guardrail must add its prompt, and there is no sure place for it.
bool AddPromptsTo(const Plan& plan, const Passage::Subject& subject, std::string_view text, dialect::Json body,
                  Edits& edits, Report& report) {
  const auto may_skip = [&report](const Guardrail* prompt) { return report.Fail(*prompt); };
  const routes::RouteInfo& route = *subject.route;
  const bool converses = MayConverse(route, text, body);
  if (converses && !std::ranges::all_of(plan.prompts_of_models, may_skip)) {
    return false;
  }
  dialect::Protocol protocol = dialect::Protocol::kChat;
  const Talk talk = TalkOf(route, subject.dialect_there, body, protocol);
  if (plan.prompts.empty() || (talk == Talk::kNone && !(converses && route.handling == routes::Handling::kAccount)) ||
      (talk == Talk::kYes && AddPrompts(plan.prompts, protocol, body, edits))) {
    report.checked = true;
    return true;
  }
  return std::ranges::all_of(plan.prompts, may_skip);
}

}  // namespace

void Passage::Become(std::optional<std::string> text) {
  if (!text.has_value()) {
    return;
  }
  own_ = *std::move(text);
  content_ = own_;
  changed_ = true;
}

std::shared_ptr<const void> Passage::Keep(const steps::Work& work) {
  if (changed_) {
    return nullptr;
  }
  memory::SharedBytes kept = work.Keep(content_);
  content_ = kept.view;
  return std::move(kept.owner);
}

// False: the content is blocked.
bool Passage::CheckTexts(Workspace& work, Report& report) {
  const bool read_again = !checks().judges.empty() || !plan_.prompts.empty();
  std::optional<std::string> out;
  if (!(subject_.takes_edits && !read_again ? CheckRequest(plan_, content_, work, replacements_, out, report)
                                            : CheckWhole(plan_, subject_.output, form_, content_, work, out, report))) {
    return false;
  }
  if (std::exchange(report.plain_text, false)) {
    form_ = whole_form_ = Form::kText;
  }
  if (subject_.output && out.has_value() && report.may_be_reshaped &&
      !KeepsShape({true, form_, content_, *out}, checks(), report, work) && !Unreadable(plan_, true, report)) {
    return false;
  }
  const std::string_view request = subject_.output ? "" : content_;  // the caller's, which Become does not free
  if (!replacements_.empty() && (report.may_be_reshaped || report.originals.bytes() > 0)) {
    std::exchange(replacements_, {}).Apply(content_, out.emplace());
  }
  if (!subject_.output && report.originals.bytes() > 0) {
    // An earlier response has put these values where the model chose, and there they may not be detected.
    Become(std::exchange(out, std::nullopt));
    if (!Pass(work, report).TakeOutOriginals(content_, out)) {
      return false;
    }
  }
  for (const Edits::Edit& edit : replacements_.Sorted()) {
    const auto begin = static_cast<uint32_t>(edit.old.data() - content_.data());
    edits_.push_back({{begin, static_cast<uint32_t>(begin + edit.old.size())}, edit.text});
  }
  Become(std::move(out));
  return subject_.output || !changed_ || (!report.may_be_reshaped && !request.starts_with("--")) ||
         KeepsShape({false, form_, request, content_}, checks(), report, work) || Unreadable(plan_, false, report);
}

Passage::State Passage::Run(Workspace& work, Report& report) {
  return BeginRound(subject_.form, work, report);
}

Passage::State Passage::BeginRound(Form form, Workspace& work, Report& report) {
  form_ = form;
  next_ = 0;
  if (!subject_.checked && !checks().empty() && !CheckTexts(work, report)) {
    return State::kBlocked;
  }
  if (!checks().judges.empty() && !Pass(work, report).Collect(content_, kJudgedMax, texts_, all_texts_)) {
    return State::kBlocked;
  }
  return AskNext(work, report);
}

Passage::State Passage::AskNext(Workspace& work, Report& report) {
  const std::vector<const Guardrail*>& judges = checks().judges;
  for (; next_ < judges.size() && (!texts_.empty() || !all_texts_); ++next_) {
    const Guardrail& guardrail = *judges[next_];
    if (all_texts_ && guardrail.type == Type::kWebhook) {
      question_ = webhook_.Ask(guardrail, subject_.output, subject_.user_path, texts_);
    } else if (all_texts_) {
      if (judge_ == nullptr) {
        judge_ = std::make_unique<Judge>();
      }
      question_ = judge_->Ask(guardrail, ValidUtf8(Lines(texts_)), *catalog_);
    }
    if (question_.has_value()) {
      return State::kAsks;
    }
    if (!report.Fail(guardrail)) {
      return State::kBlocked;
    }
  }
  const bool document = subject_.output && form_ != Form::kStream && form_ != Form::kEvents;
  return document && MayHoldEvents(content_) ? BeginRound(Form::kEvents, work, report) : Finish(work, report);
}

// False: the content is blocked.
bool Passage::TakeTexts(std::vector<std::string> texts, Workspace& work, Report& report) {
  std::map<std::string, std::string, std::less<>> changes;
  for (size_t i = 0; i < texts.size(); ++i) {
    if (texts[i] != ValidUtf8(texts_[i])) {
      changes.emplace(texts_[i], std::move(texts[i]));
    }
  }
  if (changes.empty()) {
    return true;
  }
  std::optional<std::string> replaced;
  if (!Pass(work, report).Replace(content_, changes, replaced)) {
    return false;
  }
  if (replaced.has_value() && !KeepsShape({subject_.output, form_, content_, *replaced}, changes, work) &&
      !Unreadable(plan_, subject_.output, report)) {
    return false;
  }
  Become(std::move(replaced));
  // The next judge reads what will be sent, and signed reasoning has not changed.
  return Pass(work, report).Collect(content_, kJudgedMax, texts_, all_texts_);
}

Passage::State Passage::OnReply(int status, std::string_view body, Workspace& work, Report& report) {
  const Guardrail& guardrail = *checks().judges[next_++];
  const bool from_webhook = guardrail.type == Type::kWebhook;
  switch (from_webhook ? webhook_.Read(status, body) : judge_->Read(status, body)) {
    case Opinion::kPass:
      report.checked = true;
      break;
    case Opinion::kBlock:
      report.blocked = &guardrail;
      report.reason = from_webhook ? webhook_.message : "";
      return State::kBlocked;
    case Opinion::kReplace:
      report.checked = report.redacted = report.rewritten = true;
      if (!TakeTexts(std::move(webhook_.texts), work, report)) {
        return State::kBlocked;
      }
      break;
    case Opinion::kNone:
      if (!report.Fail(guardrail)) {
        return State::kBlocked;
      }
      break;
  }
  return AskNext(work, report);
}

Passage::State Passage::Finish(Workspace& work, Report& report) {
  if (report.judged != nullptr) {
    report.judged->insert(texts_.begin(), texts_.end());
  }
  if (subject_.output && plan_.restoring != nullptr) {
    std::optional<std::string> out;
    (void)CheckWhole(*plan_.restoring, true, whole_form_, content_, work, out, report);  // or the placeholders stay
    Become(std::move(out));
  }
  if (!subject_.output && !(plan_.prompts.empty() && plan_.prompts_of_models.empty())) {
    const dialect::Json body = work.json.Parse(content_) ? work.json.root() : dialect::Json();
    Edits edits;
    if (!AddPromptsTo(plan_, subject_, content_, body, edits, report)) {
      return State::kBlocked;
    }
    if (!edits.empty()) {
      std::string out;
      edits.Apply(content_, out);
      Become(std::move(out));
    }
  }
  work.json.Trim();
  return State::kDone;
}

}  // namespace aurora::guard
