// Answer: a whole response as data: the bytes to write, their pace, and how the response ends. Source: the public
// OpenAI, Anthropic and Gemini response bodies. Thread: pure. Always: `parts` is never empty; a body that is not
// streamed has exactly one part.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tools/demo-provider/ask.h"

namespace aurora::demo {

struct Answer {
  enum class End : uint8_t { kClean, kReset, kNever };  // kReset: RST after half of the parts; kNever: no byte is sent
  int status = 200;
  bool stream = false;
  int gap_ms = 0;  // between parts of a stream
  End end = End::kClean;
  std::string retry_after;
  std::vector<std::string> parts;
  std::string model;
  int64_t input_tokens = 0;
  int64_t output_tokens = 0;
};

struct Request {
  std::string_view method;
  std::string_view path;   // without the query
  std::string_view query;
  std::string_view body;
  bool anthropic = false;  // the request has an anthropic-version header, which decides the format of GET /v1/models
  int64_t unix_s = 0;
  uint64_t serial = 0;     // makes ids unique
};

// Answers every endpoint except /arrivals and /stats. Unknown paths get 404 in OpenAI's error format.
Answer Respond(const Request& request);
Answer RespondAsMcpServer(const Request& request);

// One function for each dialect; OpenAI's has two forms.
Answer RenderOpenAi(const Ask& ask, const Saying& saying, const Request& request);
Answer RenderResponses(const Ask& ask, const Saying& saying, const Request& request);
Answer RenderAnthropic(const Ask& ask, const Saying& saying, const Request& request);
Answer RenderGemini(const Ask& ask, const Saying& saying, const Request& request);
// An error in the format of the dialect.
Answer RenderError(Dialect dialect, int status, std::string_view type, std::string_view message);

// One JSON body.
Answer Whole(int status, const Json& body);

}  // namespace aurora::demo
