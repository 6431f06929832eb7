#include "dataplane/cache/use.h"

#include <utility>

#include "dataplane/cache/response.h"

namespace aurora::cache {

std::unique_ptr<Use> Use::Begin(Answers& answers, const Question& question, Instant now, crypto::Sha256& sha256) {
  const Control control = ControlOf(question.lines);
  const bool repeatable = IsRepeatable(*question.route, question.body);
  if (!repeatable && !control.only_cached) {
    return nullptr;
  }
  std::unique_ptr<Use> use(new Use(answers, KeyOf(question, answers.rules().readers, sha256), control));
  if (repeatable && control.find) {
    use->found_ = answers.Find(use->key_, now, control.age_max);
  }
  return use;
}

std::string_view Use::AddTo(std::string_view lines, Instant now) {
  lines_ = lines;
  if (found_ == nullptr) {
    lines_ += "x-aurora-cache: miss\r\n";
  } else {
    lines_ += "x-aurora-cache: hit\r\nAge: " + std::to_string((now - found_->made).millis() / 1000) + "\r\n";
  }
  return lines_;
}

void Use::Copy(std::string_view type, answer::AnswerWriter& writer) {
  if (found_ == nullptr && control_.keep) {
    type_ = type;
    copy_ = {.text = {}, .bytes_max = answers_.rules().answer_bytes_max};
    copies_ = true;
    writer.CopyTo(&copy_);
  }
}

void Use::Keep(const routes::RouteInfo& route, bool events, std::string_view type, std::string_view lines,
               Instant now) {
  if (!copies_ || copy_.cut || !IsWhole(route, events, copy_.text)) {
    return;
  }
  auto answer = std::make_shared<Answer>();
  answer->type = type.empty() ? std::move(type_) : std::string(type);
  answer->lines = lines;
  answer->body = std::move(copy_.text);
  answer->body.shrink_to_fit();
  answer->events = events;
  answer->made = now;
  answers_.Keep(key_, std::move(answer));
}

}  // namespace aurora::cache
