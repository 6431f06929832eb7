// ApiError: an error that this node returns. dataplane/translate/protocols/errors.h writes it in a client's protocol.
// Thread: a value.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "shared/http/encoder.h"

namespace aurora::llm {

struct ApiError {
  int status = 500;
  std::string_view code;     // a stable identifier for programs; "" = null
  std::string_view message;  // one sentence for people
  std::string_view param;    // "" = null
};

// An upper bound for the output of an ErrorRenderer.
size_t ErrorBytesMax(const ApiError& error);

using ErrorRenderer = void (*)(const ApiError& error, http::Buffer& out);

// Appends `s` as a JSON string with quotes. Bytes >= 0x80 are not escaped.
void AppendJsonString(http::Buffer& out, std::string_view s);
void AppendJsonString(std::string& out, std::string_view s);

}  // namespace aurora::llm
