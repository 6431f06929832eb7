// Writes errors for clients of Converse: {"__type","message"}.

#include "dataplane/http/payload/errors.h"

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/frame.h"
#include "dataplane/translate/bedrock/converse.h"

namespace aurora::dialect {
namespace {

void WriteOwnConverseError(const llm::ApiError& error, http::Buffer& out) {
  out.Append(R"({"__type":)");
  llm::AppendJsonString(out, ConverseErrorType(error.status));
  out.Append(R"(,"message":)");
  llm::AppendJsonString(out, error.message);
  out.Append("}");
}

void WriteOwnConverseEvent(const llm::ApiError& error, http::Buffer& out) {
  std::string frame;
  std::string type(ConverseErrorType(error.status));
  type[0] = static_cast<char>(type[0] | 0x20);  // the members of a stream begin with a small letter
  const size_t begin = llm::BeginFrame(type, true, frame);
  frame += R"({"message":)";
  llm::AppendJsonString(frame, error.message);
  frame += '}';
  llm::EndFrame(begin, frame);
  out.Append(frame);
}

}  // namespace

std::string_view ConverseErrorType(int status) {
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

void WriteConverseError(const Failure& failure, std::string& out) {
  std::string message;
  AppendEscaped(message, failure.message);
  JsonWriter writer(out);
  writer.Object().Text("__type", ConverseErrorType(failure.status)).Text("message", message).EndObject();
}

constinit const ErrorFormat kConverseErrorFormat{.read = ReadConverseError,
                                                 .write_translated = WriteConverseError,
                                                 .write_own = WriteOwnConverseError,
                                                 .write_own_event = WriteOwnConverseEvent,
                                                 .overloaded_status = 503,
                                                 .unpaid_status = 429};

}  // namespace aurora::dialect
