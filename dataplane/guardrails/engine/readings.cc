#include "dataplane/guardrails/engine/readings.h"

#include <algorithm>

#include "dataplane/base/scan/scan.h"
#include "dataplane/guardrails/content/name_set.h"
#include "dataplane/guardrails/content/texts.h"
#include "dataplane/http/payload/frame.h"

namespace aurora::guard {
namespace {

constexpr size_t kOnlyErrorBytesMax = size_t{64} * 1024;

// The members of the error objects of OpenAI, Azure, OpenRouter, Anthropic, Google, Amazon, Cohere and FastAPI.
constexpr std::string_view kErrorMembers[] = {
    "@type",      "Message",         "__type",     "code",          "description",
    "detail",     "details",         "domain",     "error",         "errors",
    "field",      "fieldViolations", "id",         "links",         "loc",
    "locale",     "location",        "message",    "metadata",      "model",
    "msg",        "object",          "param",      "provider_name", "quotaDimensions",
    "quotaId",    "quotaMetric",     "quotaValue", "reason",        "requestId",
    "request_id", "retryDelay",      "service",    "status",        "type",
    "url",        "user_id",         "violations"};
constexpr NameSet kIsErrorMember(kErrorMembers);

bool HasOnlyErrorMembers(dialect::Json value) {
  constexpr size_t kShortValue = 8;
  for (const dialect::Json below : value) {
    const bool says_nothing = !below.is_string() && below.raw().size() <= kShortValue && IsKeyword(below.name());
    if ((value.is_object() && !says_nothing && !kIsErrorMember.contains(below.name())) || !HasOnlyErrorMembers(below)) {
      return false;
    }
  }
  return true;
}

}  // namespace

bool MayHoldEvents(std::string_view body) {
  if (body.starts_with('\0')) {  // so does a video
    return llm::ReadFrame(body.substr(0, llm::FrameBytes(body))).valid;
  }
  constexpr std::string_view kField = "data:";
  for (size_t at = 0; (at = scan::Find(body, kField, at)) != scan::kNone; ++at) {
    // Clients strip byte order marks and white space.
    const size_t before = at == 0 ? std::string_view::npos : body.find_last_not_of(" \t\xEF\xBB\xBF", at - 1);
    const bool begins_line = before == std::string_view::npos || body[before] == '\n' || body[before] == '\r';
    const std::string_view value =
        body.substr(std::min(body.find_first_not_of(" \t", at + kField.size()), body.size()));
    if (begins_line && value.substr(0, 1).find_first_of("{[\"") == 0 && !value.starts_with("[DONE]")) {
      return true;
    }
  }
  return false;
}

bool HoldsJsonEvents(std::string_view body) {
  body.remove_prefix(std::min(body.find_first_not_of(" \t\r\n\xEF\xBB\xBF"), body.size()));
  if (body.starts_with('[')) {
    return body.find_first_not_of(" \t\r\n", 1) == body.find('{');
  }
  return body.starts_with('{') && scan::Contains(body, "\n{");
}

bool IsOnlyError(std::string_view body, dialect::JsonTree& json) {
  // A proxy may quote Groq's whole error in its own message.
  if (body.size() > kOnlyErrorBytesMax || scan::Contains(body, "failed_generation")) {
    return false;
  }
  if (json.Parse(body)) {
    return HasOnlyErrorMembers(json.root());
  }
  return (body.starts_with('<') || body.find('{') == std::string_view::npos) && !MayHoldEvents(body);  // a page or text
}

}  // namespace aurora::guard
