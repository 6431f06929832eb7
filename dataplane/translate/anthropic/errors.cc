// Writes errors for clients of Messages: {"type":"error","error":{"type","message"}}.

#include "dataplane/http/payload/errors.h"

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/anthropic/messages.h"

namespace aurora::dialect {
namespace {

std::string_view OwnMessagesErrorType(int status) {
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

void WriteOwnMessagesError(const llm::ApiError& error, http::Buffer& out) {
  out.Append(R"({"type":"error","error":{"type":)");
  llm::AppendJsonString(out, OwnMessagesErrorType(error.status));
  out.Append(R"(,"message":)");
  llm::AppendJsonString(out, error.message);
  if (!error.code.empty()) {
    out.Append(R"(,"code":)");
    llm::AppendJsonString(out, error.code);
  }
  out.Append("}}");
}

void WriteOwnMessagesEvent(const llm::ApiError& error, http::Buffer& out) {
  out.Append("event: error\ndata: ");
  WriteOwnMessagesError(error, out);
  out.Append("\n\n");
}

}  // namespace

void WriteMessagesError(const Failure& failure, std::string& out) {
  JsonWriter writer(out);
  writer.Object().Text("type", "error").Object("error").Text("type", MessagesErrorType(failure.status));
  writer.Name("message");
  out += '"';
  if (!failure.param.empty()) {  // the protocol has no field for it
    AppendEscaped(out, failure.param);
    out += ": ";
  }
  AppendEscaped(out, failure.message);
  out += "\"";
  writer.EndObject().EndObject();
}

constinit const ErrorFormat kMessagesErrorFormat{
    .read = [](int status, std::string_view /*kind*/, Json document) { return ReadMessagesError(status, document); },
    .write_translated = WriteMessagesError,
    .write_own = WriteOwnMessagesError,
    .write_own_event = WriteOwnMessagesEvent,
    .overloaded_status = 529,
    .unpaid_status = 402};

}  // namespace aurora::dialect
