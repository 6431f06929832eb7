// Errors of Gemini: {"error":{"code","message","status"}}, where code is the HTTP status.
#include "dataplane/http/payload/errors.h"

#include <algorithm>
#include <charconv>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/gemini/gemini.h"

namespace aurora::dialect {
namespace {

struct GeminiErrorStatus {
  std::string_view name;
  int status;
  std::string_view code;  // OpenAI's
};

constexpr GeminiErrorStatus kGeminiErrors[] = {
    {"INVALID_ARGUMENT", 400, ""},
    {"FAILED_PRECONDITION", 400, ""},
    {"UNAUTHENTICATED", 401, "invalid_api_key"},
    {"PERMISSION_DENIED", 403, ""},
    {"NOT_FOUND", 404, "model_not_found"},
    {"RESOURCE_EXHAUSTED", 429, "rate_limit_exceeded"},
    {"INTERNAL", 500, ""},
    {"UNAVAILABLE", 503, "server_is_overloaded"},
    {"DEADLINE_EXCEEDED", 504, ""},
};

// The seconds of "7s" or "7.5s", rounded up.
int64_t SecondsOf(std::string_view duration) {
  int64_t seconds = 0;
  size_t at = 0;
  for (; at < duration.size() && duration[at] >= '0' && duration[at] <= '9' && seconds < 1'000'000; ++at) {
    seconds = seconds * 10 + (duration[at] - '0');
  }
  const bool more = duration.substr(at).find_first_of("123456789") != std::string_view::npos;
  return at == 0 ? -1 : seconds + (more ? 1 : 0);
}

std::string_view OwnGeminiErrorType(int status) {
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

void WriteOwnGeminiError(const llm::ApiError& error, http::Buffer& out) {
  out.Append(R"({"error":{"code":)");
  out.AppendDecimal(static_cast<uint64_t>(error.status));
  out.Append(R"(,"message":)");
  llm::AppendJsonString(out, error.message);
  out.Append(R"(,"status":)");
  llm::AppendJsonString(out, OwnGeminiErrorType(error.status));
  out.Append("}}");
}

void WriteOwnGeminiEvent(const llm::ApiError& error, http::Buffer& out) {
  out.Append("data: ");
  WriteOwnGeminiError(error, out);
  out.Append("\n\n");
}

}  // namespace

Failure ReadGeminiError(int status, Json document) {
  // Some endpoints wrap the error in an array.
  const Json holder = document.is_array() && !document.empty() ? *document.begin() : document;
  const Json error = holder["error"];
  Failure failure;
  const int64_t code = std::clamp<int64_t>(error["code"].Int().value_or(500), 400, 599);
  failure.status = status > 0 ? status : static_cast<int>(code);
  AppendUnescaped(failure.message, error["message"].text());
  for (const GeminiErrorStatus& row : kGeminiErrors) {
    if (row.name == error["status"].text()) {
      failure.code = row.code;
    }
  }
  for (const Json detail : error["details"]) {
    if (detail["retryDelay"]) {
      failure.retry_after_s = SecondsOf(detail["retryDelay"].text());
    }
    if (detail["reason"].text() == "API_KEY_INVALID") {
      failure.status = 401;  // Google answers 400 to a wrong key
      failure.code = "invalid_api_key";
    }
  }
  return failure;
}

void WriteGeminiError(const Failure& failure, std::string& out) {
  std::string_view name = failure.status < 500 ? "INVALID_ARGUMENT" : "INTERNAL";
  for (const GeminiErrorStatus& row : kGeminiErrors) {
    if (row.status == failure.status) {
      name = row.name;
      break;
    }
  }
  JsonWriter writer(out);
  writer.Object().Object("error").Number("code", failure.status).Name("message");
  out += '"';
  if (!failure.param.empty()) {  // the protocol has no field for it
    AppendEscaped(out, failure.param);
    out += ": ";
  }
  AppendEscaped(out, failure.message);
  out += '"';
  writer.Text("status", name).EndObject().EndObject();
}

constinit const ErrorFormat kGeminiErrorFormat{
    .read = [](int status, std::string_view /*kind*/, Json document) { return ReadGeminiError(status, document); },
    .write_translated = WriteGeminiError,
    .write_own = WriteOwnGeminiError,
    .write_own_event = WriteOwnGeminiEvent,
    .overloaded_status = 503,
    .unpaid_status = 429};

}  // namespace aurora::dialect
