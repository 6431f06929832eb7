#include "dataplane/http/payload/errors.h"

#include "shared/base/json_string.h"

namespace aurora::llm {

void AppendJsonString(http::Buffer& out, std::string_view s) {
  out.Append("\"");
  EscapeJson(s, JsonNewline::kUnicode, [&out](std::string_view part) { out.Append(part); });
  out.Append("\"");
}

void AppendJsonString(std::string& out, std::string_view s) {
  out.append("\"");
  EscapeJson(s, JsonNewline::kUnicode, [&out](std::string_view part) { out.append(part); });
  out.append("\"");
}

size_t ErrorBytesMax(const ApiError& error) {
  return 256 + 6 * (error.code.size() + error.message.size() + error.param.size());
}

}  // namespace aurora::llm
