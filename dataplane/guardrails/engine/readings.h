// Says in which ways a client can read a whole response, whatever its status and Content-Type. Thread: pure.
// Always: in doubt, the result is the one that leads to more checks.
#pragma once

#include <string_view>

#include "dataplane/base/json/json.h"

namespace aurora::guard {

// Whether a client that expects a stream would find an event with JSON data in the body.
bool MayHoldEvents(std::string_view body);

// Whether the body begins like a stream of JSON objects: a list of them, or one in each line.
bool HoldsJsonEvents(std::string_view body);

// Whether the body of a failed response has nothing but the provider's description of the error. Any other body may
// quote the model's output, as Groq's and OpenRouter's errors do. Bounds: only small bodies are read.
bool IsOnlyError(std::string_view body, dialect::JsonTree& json);

}  // namespace aurora::guard
