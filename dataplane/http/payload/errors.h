// Errors in the form that the caller's SDK expects.
// OpenAI: {"error":{"type","message","param","code"}}. Anthropic: {"type":"error","error":{"type","message"}}.
// Gemini: {"error":{"code","message","status"}}, where code is the HTTP status.
// Thread: pure. Bounds: writes at most ErrorBytesMax() into the caller's buffer. Every value is JSON-escaped.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "dataplane/base/types/types.h"
#include "shared/http/encoder.h"

namespace aurora::llm {

struct ApiError {
  int status = 500;
  std::string_view code;     // a stable identifier for programs; "" = null
  std::string_view message;  // one sentence for people
  std::string_view param;    // "" = null
};

// An upper bound for the output of RenderError and RenderErrorEvent.
size_t ErrorBytesMax(const ApiError& error);

// The dialect's error type for a status: "invalid_request_error", "authentication_error", …
std::string_view ErrorType(model::Dialect dialect, int status);

void RenderError(model::Dialect dialect, const ApiError& error, http::Buffer& out);
// Writes the error as one server-sent event, with its final blank line.
void RenderErrorEvent(model::Dialect dialect, const ApiError& error, http::Buffer& out);

// Appends `s` as a JSON string with quotes. Bytes >= 0x80 are not escaped.
void AppendJsonString(http::Buffer& out, std::string_view s);
void AppendJsonString(std::string& out, std::string_view s);

}  // namespace aurora::llm
