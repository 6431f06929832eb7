#include "dataplane/http/payload/completion.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/payload/text_find.h"
#include "shared/http/inflate.h"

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

bool IsFieldWithoutData(std::string_view line) {
  return line.starts_with(':') || line.starts_with("event:") || line.starts_with("id:") || line.starts_with("retry:");
}

unsigned NumberOf(std::string_view text) {
  unsigned number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

bool IsNonEmptyString(std::string_view value) {
  return value.size() > 2 && value[0] == '"' && value[1] != '"';
}

// What follows the name of the first finish reason that ends in `name_end`. Inside a text, its quotes would be escaped.
std::string_view ValueAfter(std::string_view text, std::string_view name_end) {
  for (size_t at = 0; (at = scan::Find(text, name_end, at)) != scan::kNone;) {
    at += name_end.size();
    const std::string_view name = text.substr(0, at);
    if (name.ends_with(R"("finish_reason")") || name.ends_with(R"("finishReason")") ||
        name.ends_with(R"("blockReason")")) {
      while (at < text.size() && (text[at] == ':' || text[at] == ' ')) {
        ++at;
      }
      // Gemini's tool arguments are no string, so they can have such a member before the real one.
      if (name.ends_with(R"(_reason")") || IsNonEmptyString(text.substr(at))) {
        return text.substr(at);
      }
    }
  }
  return {};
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
  constexpr size_t kPrefaceMax = 4096;
  constexpr std::string_view kBlank = " \r\n\xEF\xBB\xBF";
  // Plain text may begin with a colon or with "id:" too, so only data prove anything.
  size_t at = std::min(start.find_first_not_of(kBlank), start.size());
  while (at <= kPrefaceMax && IsFieldWithoutData(start.substr(at))) {
    at = std::min(start.find_first_not_of(kBlank, start.find_first_of("\r\n", at)), start.size());
  }
  if (at > kPrefaceMax) {  // a provider has sent keep-alives for long
    return start.starts_with(':') && ContainsAny(start.substr(0, kPrefaceMax), {"\n\n:", "\n\r\n:"});
  }
  const std::string_view line = start.substr(at);
  bool undecided = false;
  for (const std::string_view proof : {"data: {", "data:{", "data: [DONE]", "data:[DONE]", "event:", "id:", "retry:"}) {
    if (line.starts_with(proof)) {
      return true;
    }
    undecided = undecided || proof.starts_with(line);
  }
  return undecided && !complete ? std::nullopt : std::optional(false);
}

std::optional<bool> InflatesToEvents(std::string_view start, bool complete) {
  char room[256];
  const bool enough = complete || start.size() > 4 * sizeof room;
  const absl::StatusOr<size_t> size = http::Inflater().Next(start, room);
  return size.ok() ? StartsWithEvents({room, *size}, enough) : false;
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

StreamRest ClassifyRest(std::string_view rest, std::string_view data) {
  if (rest.find_first_not_of(" \t\r\n") == std::string_view::npos) {
    return StreamRest::kBlank;
  }
  JsonBalance json;
  json.Read(data.empty() ? rest : data);
  if (data.empty()) {
    return json.closed()                      ? StreamRest::kDocument
           : rest.find_first_of(":\r\n") == 0 ? StreamRest::kWhole
                                              : StreamRest::kCutJson;
  }
  return json.closed() || data.starts_with("[DONE]") ? StreamRest::kWhole
         : json.open()                               ? StreamRest::kCutJson
                                                     : StreamRest::kOther;
}

void StreamCompletion::ExpectChoicesOf(std::string_view request) {
  std::string_view count;
  if (scan::Contains(request, R"("n")")) {
    count = FindMember(request, "n");
  } else if (scan::Contains(request, "\"candidate")) {
    for (const std::string_view config :
         {FindMember(request, "generationConfig"), FindMember(request, "generation_config")}) {
      for (const std::string_view name : {"candidateCount", "candidate_count"}) {
        count = count.empty() ? FindMember(config, name) : count;
      }
    }
  }
  several_choices_ = NumberOf(count) > 1;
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
  const bool chat = scan::Find(raw, R"("choices")", 0) < scan::Find(raw, R"("candidates")", 0) &&
                    ContainsAny(raw, {R"("delta")", R"("text_completion")"});
  return chat                                     ? Kind::kChoices
         : scan::Contains(raw, R"("candidates")") ? Kind::kCandidates
         : scan::Contains(raw, "data")            ? Kind::kUnknown
                                                  : Kind::kEmpty;
}

bool StreamCompletion::ReadUnfinished(std::string_view raw) {
  if (!known()) [[unlikely]] {
    kind_ = std::max(Kind{kind_}, KindOf(raw));
  }
  if (kind_ == Kind::kClosingEvent) {
    finished_ = finished_ || HasClosingName(raw.substr(0, kEventNameWithin));
  } else if (kind_ == Kind::kUnknown) {  // some servers write no event names, and the members in another order
    finished_ =
        finished_ || ContainsAny(raw, {R"("message_stop")", R"("response.completed")", R"("response.incomplete")"});
  }
  const bool aborts = kind_ < Kind::kLastEvent && ReadReasons(raw);
  if (several_choices_ && known()) [[unlikely]] {
    ReadChoices(raw);
  }
  if (aborts || last_.seen()) [[unlikely]] {
    finished_ = true;
    several_choices_ = false;
  }
  return aborts;
}

void StreamCompletion::ReadMore(std::string_view part) {
  several_choices_ = false;  // a part cannot be parsed, so any finish reason counts from here on
  if (kind_ < Kind::kLastEvent) {
    ReadReasons(part);
  }
}

bool StreamCompletion::ReadReasons(std::string_view text) {
  std::string_view reason = kind_ == Kind::kCandidates ? "" : ValueAfter(text, R"(finish_reason")");
  if (kind_ != Kind::kChoices && !IsNonEmptyString(reason)) {
    reason = ValueAfter(text, R"(Reason")");
  }
  if (!IsNonEmptyString(reason)) [[likely]] {
    return false;
  }
  finished_ = true;
  return kind_ != Kind::kCandidates && reason.starts_with(R"("error")");
}

// Only the choices that have begun count, because many servers ignore `n`.
void StreamCompletion::ReadChoices(std::string_view raw) {
  const std::string_view data = raw.substr(std::min(raw.find('{'), raw.size()));
  std::string_view list = FindMember(data, "choices");
  list = list.empty() ? FindMember(data, "candidates") : list;
  if (!list.starts_with('[')) {
    return;
  }
  const char* const end = list.data() + list.size();
  for (const char* at = list.data(); at != nullptr && at != end && (*at == '[' || *at == ',');) {
    const char* const begin = SkipJsonSpace(at + 1, end);
    at = begin != end && *begin == '{' ? SkipValue(begin, end) : nullptr;
    if (at != nullptr) {
      const std::string_view choice(begin, at);
      const auto bit = static_cast<uint8_t>(1U << NumberOf(FindMember(choice, "index")) % 8);
      begun_choices_ |= bit;
      if (IsNonEmptyString(FindMember(choice, "finish_reason")) ||
          IsNonEmptyString(FindMember(choice, "finishReason"))) {
        ended_choices_ |= bit;
      }
      finished_ = begun_choices_ == ended_choices_;
      at = SkipJsonSpace(at, end);
    }
  }
}

}  // namespace aurora::llm
