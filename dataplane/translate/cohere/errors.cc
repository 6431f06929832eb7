// Writes errors for clients of Cohere: {"message"}.

#include "dataplane/http/payload/errors.h"

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/cohere/cohere.h"

namespace aurora::dialect {
namespace {

void WriteOwnCohereError(const llm::ApiError& error, http::Buffer& out) {
  out.Append(R"({"message":)");
  llm::AppendJsonString(out, error.message);
  out.Append("}");
}

void WriteOwnCohereEvent(const llm::ApiError& error, http::Buffer& out) {
  out.Append("event: message-end\ndata: ");
  out.Append(R"({"type":"message-end","delta":{"error":)");
  llm::AppendJsonString(out, error.message);
  out.Append(R"(,"finish_reason":"ERROR"}})");
  out.Append("\n\n");
}

}  // namespace

void WriteCohereError(const Failure& failure, std::string& out) {
  JsonWriter writer(out);
  std::string message;
  AppendEscaped(message, failure.message);
  writer.Object().Text("message", message).EndObject();
}

constinit const ErrorFormat kCohereErrorFormat{
    .read = [](int status, std::string_view /*kind*/, Json document) { return ReadCohereError(status, document); },
    .write_translated = WriteCohereError,
    .write_own = WriteOwnCohereError,
    .write_own_event = WriteOwnCohereEvent,
    .overloaded_status = 503,
    .unpaid_status = 429};

}  // namespace aurora::dialect
