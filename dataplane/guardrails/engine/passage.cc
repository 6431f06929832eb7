#include "dataplane/guardrails/engine/passage.h"

#include <algorithm>
#include <map>
#include <utility>

#include "dataplane/guardrails/content/talk.h"
#include "dataplane/guardrails/engine/prompt.h"
#include "dataplane/guardrails/engine/readings.h"
#include "dataplane/guardrails/engine/recurrences.h"
#include "dataplane/guardrails/engine/structure.h"
#include "shared/base/utf8.h"

namespace aurora::guard {
namespace {

// False: a guardrail must add its prompt, and there is no sure place for it.
bool AddPromptsTo(const Plan& plan, const Passage::Subject& subject, std::string_view text, dialect::Json body,
                  Edits& edits, Report& report) {
  const auto may_skip = [&report](const Guardrail* prompt) { return report.Fail(*prompt, cause::kNoPlaceForPrompt); };
  const routes::RouteInfo& route = *subject.route;
  const bool converses = MayConverse(route, text, body);
  if (converses && !std::ranges::all_of(plan.prompts_of_models, may_skip)) {
    return false;
  }
  dialect::Protocol protocol = dialect::Protocol::kChat;
  const Talk talk = TalkOf(route, subject.dialect_there, body, protocol);
  const auto add = [&] {
    const bool interaction = route.request_text == routes::RequestText::kInteraction;
    return interaction ? AddInteractionPrompts(plan.prompts, body, edits)
                       : AddPrompts(plan.prompts, protocol, body, edits);
  };
  if (plan.prompts.empty() || (talk == Talk::kNone && !(converses && route.handling == routes::Handling::kAccount)) ||
      (talk == Talk::kYes && add())) {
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

void Passage::ApplyReplacements() {
  if (!replacements_.empty()) {
    std::string out;
    std::exchange(replacements_, {}).Apply(content_, out);
    Become(std::move(out));
  }
}

// An earlier response has put the originals where the model chose, and there they may not be detected.
bool Passage::HideKnownValues(const Recall* recall, Workspace& work, Report& report) {
  Recall::Found recalled;
  if (recall != nullptr && !recall->Find(plan_, form_, content_, work, report, recalled)) {
    return false;
  }

  ValueSearch::Values values = RecurringValues(report.originals, recalled.values);
  if (!values.empty() && (recalled.in_file || MayHaveRecurrences(content_, replacements_, values))) {
    ApplyReplacements();
    Become(HideRecurrences(form_, content_, ValueSearch(std::move(values)), work, report));
  }

  if (!report.originals.has_pii_redact()) {
    return true;
  }
  ApplyReplacements();
  std::optional<std::string> out;
  const bool passed = Pass(work, report).TakeOutOriginals(content_, out);
  Become(std::move(out));
  return passed;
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
      !KeepsShape({true, form_, content_, *out}, checks(), report, work) &&
      !Unreadable(plan_, true, cause::kReshaped, report)) {
    return false;
  }
  const std::string_view request = subject_.output ? "" : content_;  // the caller's, which Become does not free
  Become(std::move(out));
  if (!subject_.output && !HideKnownValues(subject_.recall.get(), work, report)) {
    return false;
  }
  if (report.may_be_reshaped) {
    ApplyReplacements();
  }
  for (const Edits::Edit& edit : replacements_.Sorted()) {
    const auto begin = static_cast<uint32_t>(edit.old.data() - content_.data());
    edits_.push_back({{begin, static_cast<uint32_t>(begin + edit.old.size())}, edit.text});
  }
  return subject_.output || !changed_ || (!report.may_be_reshaped && !request.starts_with("--")) ||
         KeepsShape({false, form_, request, content_}, checks(), report, work) ||
         Unreadable(plan_, false, cause::kReshaped, report);
}

Passage::State Passage::Run(Workspace& work, Report& report) {
  const routes::Action action = subject_.route == nullptr ? routes::Action::kNone : subject_.route->action;
  report.embeds = action == routes::Action::kEmbed || action == routes::Action::kEmbedOne;
  return BeginRound(subject_.form, work, report);
}

Passage::State Passage::BeginRound(Form form, Workspace& work, Report& report) {
  form_ = form;
  next_ = 0;
  if (!subject_.checked && !checks().empty() && !CheckTexts(work, report)) {
    return State::kBlocked;
  }
  return AskNext(work, report);
}

// Each judge reads what the one before it has left. False: the content is blocked.
bool Passage::BeginRemoteCheck(Workspace& work, Report& report) {
  bool all = true;
  if (!Pass(work, report, judge().roles).Collect(content_, RemoteCheck::BytesMax(judge()), texts_, all)) {
    return false;
  }
  if (!all) {
    const std::string most = std::to_string(RemoteCheck::BytesMax(judge()));
    return report.Fail(judge(), "its texts exceed " + most + " bytes. Use less text");
  }
  const bool decodes = judge().type == Type::kRemote;
  decoded_.clear();
  for (size_t i = 0; decodes && i < texts_.size(); ++i) {
    decoded_.push_back(Unescaper::Decoded(texts_[i]));
  }
  if (!texts_.empty()) {
    remote_subject_ = {subject_.output, subject_.user_path, report.tenant};
    remote_ = RemoteCheck::Begin(judge(), remote_subject_, decodes ? decoded_ : texts_, *catalog_);
  }
  return true;
}

Passage::State Passage::AskNext(Workspace& work, Report& report) {
  for (; next_ < checks().judges.size(); ++next_) {
    if (remote_ == nullptr && !BeginRemoteCheck(work, report)) {
      return State::kBlocked;
    }
    if (remote_ == nullptr) {
      continue;
    }
    if (question_ = remote_->Ask(); question_.has_value()) {
      return State::kAsks;
    }
    if (!TakeResult(std::exchange(remote_, nullptr)->TakeResult(), work, report)) {
      return State::kBlocked;
    }
  }
  const bool document = subject_.output && form_ != Form::kStream && form_ != Form::kEvents;
  return document && MayHoldEvents(content_) ? BeginRound(Form::kEvents, work, report) : Finish(work, report);
}

// False: the content is blocked.
bool Passage::TakeTexts(const RemoteResult& result, Workspace& work, Report& report) {
  TextPass::Results results;
  std::map<std::string, std::string, std::less<>> changes;
  for (const RemoteResult::OfText& one : result.texts) {
    const std::string& text = texts_[one.text];
    if (!one.replacement.has_value()) {
      results.emplace(text, &one);
    } else if (*one.replacement != ValidUtf8(text)) {
      results.emplace(text, &one);
      changes.emplace(text, *one.replacement);
    }
  }
  if (results.empty()) {
    return true;
  }
  const size_t known = report.originals.all().size();
  std::optional<std::string> replaced;
  if (!Pass(work, report, judge().roles).Apply(judge(), results, content_, replaced)) {
    return false;
  }
  report.rewritten = report.rewritten || !changes.empty();
  if (replaced.has_value() && !changes.empty() &&
      !KeepsShape({subject_.output, form_, content_, *replaced}, changes, work) &&
      !Unreadable(plan_, subject_.output, cause::kReshaped, report)) {
    return false;
  }
  Become(std::move(replaced));
  if (report.originals.all().size() > known) {
    return HideKnownValues(nullptr, work, report);
  }
  // A response is not judged again after its translation in the form that it has now.
  bool all = true;
  return !subject_.output || Pass(work, report).Collect(content_, RemoteCheck::BytesMax(judge()), texts_, all);
}

// What a server has found counts even if it has failed on other texts. False: the content is blocked.
bool Passage::TakeResult(const RemoteResult& result, Workspace& work, Report& report) {
  if (report.found.has_value()) {
    report.found->Add(judge(), result, judge().type == Type::kRemote ? decoded_ : texts_);
  }
  if (result.blocked) {
    report.Block(judge(), "");
  }
  if (result.blocked || !TakeTexts(result, work, report)) {
    report.reason = result.message;
    return false;
  }
  report.checked = report.checked || result.problem.empty();
  if (result.problem.empty()) {
    return true;
  }
  report.problem = judge().name + '\t' + result.problem;
  report.retryable = result.unavailable && judge().block_on_error;
  return report.Fail(judge(), result.problem + (result.unavailable ? ". The detector is unavailable. Try again"
                                                                   : ". Have the detector's settings corrected"));
}

Passage::State Passage::OnReply(int status, std::string_view body, Workspace& work, Report& report) {
  remote_->OnReply(status, body);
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
