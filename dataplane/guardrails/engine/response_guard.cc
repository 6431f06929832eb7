#include "dataplane/guardrails/engine/response_guard.h"

#include <algorithm>
#include <utility>

#include "dataplane/guardrails/engine/event_check.h"
#include "dataplane/guardrails/engine/readings.h"

namespace aurora::guard {

using steps::Verdict;

void ResponseGuard::Precede(steps::ResponseFilter& translation, ResponseGuard& behind) {
  translation_ = &translation;
  behind_ = &behind;
  if (judged_) {
    inspection_.report().judged = std::make_shared<std::set<std::string, std::less<>>>();
    behind.inspection_.report().judged = inspection_.report().judged;
  }
  const Checks& all = behind.setting_.plan.output;
  const bool same_checks = !judged_ && all.lengths.empty() && all.stages == setting_.plan.output.stages;
  behind.may_idle_ = same_checks && translation.keeps_single_texts();
}

Verdict ResponseGuard::OnEvent(const steps::Event& event, steps::Work& work) {
  if (stream_ == nullptr) {
    stream_ = std::make_unique<StreamCheck>(setting_.plan, setting_.work);
    stream_->ExpectChoices(setting_.choices);
    if (may_idle_) {
      stream_->JoinLate();
    }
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

Verdict ResponseGuard::Remember(Verdict verdict, steps::Work& work) {
  if (recall_ == nullptr || verdict == Verdict::kAsk || verdict == Verdict::kBlock) {
    return verdict;
  }
  if (memorizer_ == nullptr) {
    memorizer_ = std::make_unique<Memorizer>(recall_());
  }

  std::optional<steps::Question> question = memorizer_->Remember(inspection_.report().originals.TakeNewlyRestored());
  if (!question.has_value()) {
    return verdict;
  }
  delayed_.emplace(verdict, work.text);
  return work.Ask(*std::move(question));
}

Verdict ResponseGuard::OnReply(int status, std::string_view body, steps::Work& work) {
  if (const auto delayed = std::exchange(delayed_, std::nullopt)) {
    memorizer_->OnReply(status);
    work.text = delayed->second;
    return delayed->first;
  }

  const std::shared_ptr<EventCheck> event = std::move(event_);
  if (event == nullptr) {
    return AfterInspection(inspection_.OnReply(status, body, work), work);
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
    passed = std::ranges::all_of(setting_.plan.output.judges, [this](const Guardrail* judge) {
      return inspection_.report().Fail(*judge, cause::kLongStream);
    });
  }
  InformLog();
  if (!passed) {
    return inspection_.Block(work);
  }
  InformTranslation();
  work.text = text_;
  return judged_ ? Verdict::kHold : text_ == raw ? Verdict::kPass : Release(Verdict::kReplace, work);
}

Verdict ResponseGuard::OnEnd(steps::Work& work) {
  if (!judged_) {
    text_.clear();
  }
  const bool passed = stream_ == nullptr || stream_->End(text_, inspection_.report());
  InformLog();
  if (!passed) {
    return inspection_.Block(work);
  }
  InformTranslation();
  if (judged_ && !text_.empty()) {
    return Release(inspection_.BeginStream(std::exchange(text_, {}), work), work);
  }
  work.text = text_;
  return text_.empty() ? Verdict::kPass : Release(Verdict::kReplace, work);
}

inline void ResponseGuard::InformLog() const {
  if (setting_.found != nullptr) [[unlikely]] {
    if (const Report& report = inspection_.report(); report.hid_text || report.blocked != nullptr) {
      setting_.found->NoteFindingInStream();
    }
  }
}

// It is called before a verdict leaves. So `behind_` starts in time to get the held end of the first text.
void ResponseGuard::InformTranslation() const {
  if (translation_ == nullptr) {
    return;
  }
  if (inspection_.report().changed_reasoning) {
    translation_->OnReasoningChanged();
  }
  behind_->idle_ = behind_->may_idle_ && stream_ != nullptr && !stream_->has_other_texts();
}

// Such a body is the provider's failure, and none of it reaches the client.
bool ResponseGuard::FailsInTranslation(std::string_view body) const {
  return translation_ != nullptr && !dialect::JsonTree().Parse(body);
}

// A page or a line of text in an error is read as a text, because it is no reason to hide the error.
Form ResponseGuard::FormOfError(std::string_view body) const {
  return MayHoldEvents(body) ? Form::kStream : HoldsJsonEvents(body) ? form_ : Form::kStored;
}

// The status of an error tells a client whether to retry, also if its text is blocked.
Verdict ResponseGuard::AfterInspection(Verdict verdict, steps::Work& work) {
  InformTranslation();
  if (verdict == Verdict::kBlock && status_ >= 400) {
    work.error.status = status_;
  }
  return Release(verdict, work);
}

Verdict ResponseGuard::OnBody(int status, std::string_view body, steps::Work& work) {
  status_ = status;
  if (body.empty() || FailsInTranslation(body) || (status >= 300 && IsOnlyError(body, setting_.work.json))) {
    return Verdict::kPass;
  }
  if (status == 206 && !Unreadable(setting_.plan, true, cause::kRange, inspection_.report())) {
    return inspection_.Block(work);
  }
  const Form form = status >= 300 ? FormOfError(body) : form_;
  return AfterInspection(inspection_.Begin({.output = true, .form = form, .user_path = setting_.user_path}, body, work),
                         work);
}

}  // namespace aurora::guard
