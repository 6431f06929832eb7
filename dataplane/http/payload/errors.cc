#include "dataplane/http/payload/errors.h"

#include "dataplane/http/payload/frame.h"
#include "shared/base/json_string.h"

namespace aurora::llm {
namespace {

void AppendOrNull(http::Buffer& out, std::string_view s) {
  if (s.empty()) {
    out.Append("null");
  } else {
    AppendJsonString(out, s);
  }
}

}  // namespace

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

std::string_view ErrorType(model::Dialect dialect, int status) {
  if (dialect == model::Dialect::kGemini) {
    switch (status) {
      case 401:
        return "UNAUTHENTICATED";
      case 403:
        return "PERMISSION_DENIED";
      case 404:
        return "NOT_FOUND";
      case 429:
        return "RESOURCE_EXHAUSTED";
      case 503:
        return "UNAVAILABLE";
      case 504:
        return "DEADLINE_EXCEEDED";
      default:
        return status < 500 ? "INVALID_ARGUMENT" : "INTERNAL";
    }
  }
  if (dialect == model::Dialect::kAnthropic) {
    switch (status) {
      case 401:
        return "authentication_error";
      case 403:
        return "permission_error";
      case 404:
        return "not_found_error";
      case 413:
        return "request_too_large";
      case 429:
        return "rate_limit_error";
      case 503:
      case 529:
        return "overloaded_error";
      case 504:
        return "timeout_error";
      default:
        return status < 500 ? "invalid_request_error" : "api_error";
    }
  }
  if (dialect == model::Dialect::kConverse) {
    switch (status) {
      case 401:
        return "UnrecognizedClientException";
      case 403:
        return "AccessDeniedException";
      case 404:
        return "ResourceNotFoundException";
      case 429:
        return "ThrottlingException";
      case 503:
        return "ServiceUnavailableException";
      case 504:
        return "ModelTimeoutException";
      default:
        return status < 500 ? "ValidationException" : "InternalServerException";
    }
  }
  switch (status) {
    case 401:
      return "authentication_error";
    case 403:
      return "permission_error";
    case 429:
      return "rate_limit_error";
    case 501:
      return "invalid_request_error";
    default:
      return status < 500 ? "invalid_request_error" : "api_error";
  }
}

void RenderError(model::Dialect dialect, const ApiError& error, http::Buffer& out) {
  const std::string_view type = ErrorType(dialect, error.status);
  if (dialect == model::Dialect::kGemini) {
    out.Append(R"({"error":{"code":)");
    out.AppendDecimal(static_cast<uint64_t>(error.status));
    out.Append(R"(,"message":)");
    AppendJsonString(out, error.message);
    out.Append(R"(,"status":)");
    AppendJsonString(out, type);
    out.Append("}}");
    return;
  }
  if (dialect == model::Dialect::kAnthropic) {
    out.Append(R"({"type":"error","error":{"type":)");
    AppendJsonString(out, type);
    out.Append(R"(,"message":)");
    AppendJsonString(out, error.message);
    if (!error.code.empty()) {
      out.Append(R"(,"code":)");
      AppendJsonString(out, error.code);
    }
    out.Append("}}");
    return;
  }
  if (dialect == model::Dialect::kConverse || dialect == model::Dialect::kCohere) {
    out.Append("{");
    if (dialect == model::Dialect::kConverse) {
      out.Append(R"("__type":)");
      AppendJsonString(out, type);
      out.Append(",");
    }
    out.Append(R"("message":)");
    AppendJsonString(out, error.message);
    out.Append("}");
    return;
  }
  out.Append(R"({"error":{"type":)");
  AppendJsonString(out, type);
  out.Append(R"(,"message":)");
  AppendJsonString(out, error.message);
  out.Append(R"(,"param":)");
  AppendOrNull(out, error.param);
  out.Append(R"(,"code":)");
  AppendOrNull(out, error.code);
  out.Append("}}");
}

void RenderErrorEvent(model::Dialect dialect, const ApiError& error, http::Buffer& out) {
  if (dialect == model::Dialect::kConverse) {
    std::string frame;
    std::string type(ErrorType(dialect, error.status));
    type[0] = static_cast<char>(type[0] | 0x20);  // the members of a stream begin with a small letter
    const size_t begin = BeginFrame(type, true, frame);
    frame += R"({"message":)";
    AppendJsonString(frame, error.message);
    frame += '}';
    EndFrame(begin, frame);
    out.Append(frame);
    return;
  }
  if (dialect == model::Dialect::kCohere) {
    out.Append("event: message-end\ndata: {\"type\":\"message-end\",\"delta\":{\"error\":");
    AppendJsonString(out, error.message);
    out.Append(",\"finish_reason\":\"ERROR\"}}\n\n");
    return;
  }
  out.Append(dialect == model::Dialect::kAnthropic ? "event: error\ndata: " : "data: ");
  RenderError(dialect, error, out);
  out.Append("\n\n");
}

}  // namespace aurora::llm
