#include "dataplane/http/payload/completion.h"

#include <algorithm>
#include <initializer_list>

#include "dataplane/base/scan/scan.h"

namespace aurora::llm {
namespace {

// The name or the type of an event stands within this many bytes, as a rule.
constexpr size_t kEventNameWithin = 128;

bool ContainsAny(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [text](std::string_view part) { return scan::Contains(text, part); });
}

bool HasClosingName(std::string_view front) {
  return ContainsAny(front, {"messageStop", "transcript.text.done", "speech.audio.done", "image_generation.completed",
                             "image_edit.completed"});
}

// As LastEventWatch finds it.
std::string_view EventNameOnward(std::string_view raw) {
  for (const std::string_view prefix : {"event:", "data:", " ", R"({"type":)", " ", "\""}) {
    raw.remove_prefix(raw.starts_with(prefix) ? prefix.size() : 0);
  }
  return raw;
}

}  // namespace

std::optional<bool> StartsWithEvents(std::string_view start, bool complete) {
  constexpr size_t kBlankMax = 4096;
  constexpr std::string_view kBlank = "\r\n\xEF\xBB\xBF";
  // Plain text may begin with a colon too, so a comment proves nothing.
  size_t blank = std::min(start.find_first_not_of(kBlank), start.size());
  while (start.substr(blank).starts_with(':')) {
    blank = std::min(start.find_first_not_of(kBlank, start.find_first_of("\r\n", blank)), start.size());
  }
  if (blank > kBlankMax) {
    return false;
  }
  const std::string_view line = start.substr(blank);
  bool undecided = false;
  for (const std::string_view field : {"data:", "event:", "id:", "retry:"}) {
    if (line.starts_with(field)) {
      return true;
    }
    undecided = undecided || field.starts_with(line);
  }
  return undecided && !complete ? std::nullopt : std::optional(false);
}

void JsonBalance::Read(std::string_view bytes) {
  for (size_t i = 0; i < bytes.size() && kind_ != Kind::kOther; ++i) {
    const char c = bytes[i];
    if (in_string_) {
      in_string_ = escaped_ || c != '"';
      escaped_ = !escaped_ && c == '\\';
    } else if (c == '{' || c == '[') {
      kind_ = Kind::kJson;
      ++depth_;
    } else if (depth_ > 0) {
      in_string_ = c == '"';
      depth_ -= c == '}' || c == ']' ? 1 : 0;
    } else if (c != ' ' && c != '\t' && c != '\r' && c != '\n') {
      kind_ = Kind::kOther;
    }
  }
}

StreamCompletion::Kind StreamCompletion::KindOf(std::string_view raw) {
  if (raw.starts_with('\0')) {
    return scan::Contains(raw.substr(0, kEventNameWithin), "messageStart") ? Kind::kClosingEvent : Kind::kUnknown;
  }
  const std::string_view name = EventNameOnward(raw);
  if (name.starts_with("message_start") || name.starts_with("response.") || name.starts_with("message-start")) {
    return Kind::kLastEvent;
  }
  if (name.starts_with("transcript.text.") || name.starts_with("speech.audio.") ||
      name.starts_with("image_generation.") || name.starts_with("image_edit.")) {
    return Kind::kClosingEvent;
  }
  const bool chat = scan::Contains(raw, R"("choices")") && ContainsAny(raw, {R"("delta")", R"("text_completion")"});
  return chat || scan::Contains(raw, R"("candidates")") ? Kind::kFinishReason
         : scan::Contains(raw, "data")                  ? Kind::kUnknown
                                                        : Kind::kEmpty;
}

void StreamCompletion::ReadUnfinished(std::string_view raw) {
  if (!known()) [[unlikely]] {
    kind_ = std::max(kind_, KindOf(raw));
  }
  if (kind_ == Kind::kClosingEvent) {
    finished_ = HasClosingName(raw.substr(0, kEventNameWithin));
  } else if (kind_ == Kind::kUnknown) {  // some servers write no event names, and the members in another order
    finished_ = ContainsAny(raw, {R"("message_stop")", R"("response.completed")", R"("response.incomplete")"});
  }
  ReadMore(raw);
  finished_ = finished_ || last_.seen();
}

// Inside a text, the quotes around these names would be escaped.
void StreamCompletion::ReadMore(std::string_view part) {
  constexpr std::string_view kNameEnd = "eason\"";
  if (kind_ > Kind::kFinishReason) {
    return;
  }
  for (size_t at = 0; !finished_ && (at = scan::Find(part, kNameEnd, at)) != scan::kNone;) {
    at += kNameEnd.size();
    const std::string_view name = part.substr(0, at);
    const std::string_view value = part.substr(std::min(part.find_first_not_of(": ", at), part.size()));
    if (value.size() > 2 && value[0] == '"' && value[1] != '"') {
      finished_ = name.ends_with(R"("finish_reason")") || name.ends_with(R"("finishReason")") ||
                  name.ends_with(R"("blockReason")");
      aborted_ = finished_ && value.starts_with(R"("error")");
    }
  }
}

}  // namespace aurora::llm
