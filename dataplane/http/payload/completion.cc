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

bool ContainsAny(std::string_view text, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [text](std::string_view part) { return scan::Contains(text, part); });
}

bool IsFieldWithoutData(std::string_view line) {
  return line.starts_with(':') || line.starts_with("event:") || line.starts_with("id:") || line.starts_with("retry:");
}

unsigned NumberOf(std::string_view text) {
  unsigned number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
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
    if (depth_ > 0 && !escaped_) {
      const char* const last = &bytes.back();
      const char* const next = in_string_ ? FindQuoteOrEscape(&bytes[i], last) : FindStructure(&bytes[i], last);
      i = static_cast<size_t>(next - bytes.data());
    }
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

void StreamCompletion::Read(const EventFacts& facts) {
  if (facts.kind == StreamKind::kEmpty && facts.type.empty()) {
    return;  // a comment
  }
  kind_ = known() ? kind_ : std::max(kind_, facts.kind);
  last_ = facts.last;
  if (facts.closes || (facts.has_finish_reason && !facts.error.empty())) {
    finished_ = true;
    several_choices_ = false;
  } else if (several_choices_ && facts.choices != 0) [[unlikely]] {
    // Only the choices that have begun count, because many servers ignore `n`.
    begun_choices_ |= facts.choices;
    ended_choices_ |= facts.ended_choices;
    finished_ = begun_choices_ == ended_choices_;
  } else if (facts.has_finish_reason && kind_ != StreamKind::kTyped) {
    finished_ = true;
  }
}

}  // namespace aurora::llm
