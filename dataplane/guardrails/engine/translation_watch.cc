#include "dataplane/guardrails/engine/translation_watch.h"

#include "dataplane/base/json/json_writer.h"
#include "dataplane/guardrails/content/files.h"
#include "dataplane/guardrails/engine/readings.h"
#include "dataplane/translate/ir/answer.h"
#include "shared/base/utf8.h"

namespace aurora::guard {

std::optional<std::string> TranslationWatch::OnFile(std::string_view media_type, std::string_view base64) {
  const FileKind kind = KindOfBase64(media_type, base64);
  unreadable_ = unreadable_ || kind == FileKind::kUnreadable;
  if (kind != FileKind::kText) {
    return std::nullopt;
  }
  std::string text = "\n";  // some clients get it in one text with the words around it, which could hide a match
  AppendFromBase64(text, base64);
  return ValidUtf8(text += '\n');
}

void TranslationWatch::OnText(dialect::BlockKind kind, std::string_view text, bool new_block) {
  RunningText& running = texts_[kind];
  if (new_block) {
    KeepJunction(std::exchange(running.seam, {}));
    running.seam.Cut(running.end);
  }
  const size_t known = running.end.size();
  dialect::AppendUnescaped(running.end, text);
  unreadable_ = unreadable_ || !running.seam.Holds(checks_, std::string_view(running.end).substr(known));
  if (running.end.size() > 4 * Seam::kSideBytes) {
    running.end = running.end.substr(running.end.size() - Seam::kSideBytes);
  }
}

void TranslationWatch::OnTextsEnd() {
  for (const auto& [kind, running] : std::exchange(texts_, {})) {
    KeepJunction(running.seam);
  }
}

// Judges get no text that a stage would have redacted. Many servers send white space between tool calls.
void TranslationWatch::KeepJunction(const Seam& seam) {
  const auto blank = [](std::string_view text) { return text.find_first_not_of(" \t\r\n") == std::string_view::npos; };
  if (checks_.judges.empty() || blank(seam.before()) || blank(seam.after())) {
    return;
  }
  std::string checked;
  if (Report report; junctions_.size() > kJunctionBytesMax ||
                     !Filter(checks_).Push(seam.before() + seam.after(), true, checked, report)) {
    unreadable_ = true;
    return;
  }
  junctions_ += R"(data: {"type":"response.output_text.done","text":")";
  dialect::AppendEscaped(junctions_, ValidUtf8(checked));
  junctions_ += "\"}\n\n";
}

std::string TranslationWatch::TakeJunctions() {
  OnTextsEnd();
  return std::exchange(junctions_, {});
}

void TranslationWatch::OnErrorBody(std::string_view body) {
  dialect::JsonTree json;
  error_has_content_ = !IsOnlyError(body, json);
}

// No judge can be awaited here.
void TranslationWatch::OnEarlyError(std::string_view data, dialect::Failure& failure) {
  OnErrorBody(data);
  const bool needs_judge = error_has_content_ && !checks_.judges.empty();
  const auto check = [&](std::string& text, std::string_view withheld) {
    std::string checked;
    Report report;
    const bool passes = (!needs_judge || IsKeyword(text)) && Filter(checks_).Push(text, true, checked, report);
    text = passes ? std::string_view(checked) : withheld;
  };
  check(failure.message, "The provider returned an error whose text a guardrail withholds.");
  check(failure.code, "provider_error");
}

}  // namespace aurora::guard
