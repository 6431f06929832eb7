// KeptText: what was asked and answered in one request, for workflows that keep it. Source:
// docs/guides/guardrails.md#workflows. Thread: values; `keep` is called on the loops and must not wait.
// Bounds: TextKeeper::bytes_max for each text. Always: it holds what the guardrails left, and no headers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

namespace aurora::model {

struct KeptText {
  int64_t at_us = 0;  // Unix time
  std::string request_id;
  std::string auth_key_id;
  std::string request;
  std::string answer;
  std::string user_path = {};  // of the request, by which an erasure finds the text
};

// The same request as a conversation, for its trace. The last three members are JSON in the form of OpenTelemetry's
// conventions for generative AI, or empty.
struct Transcript {
  int64_t at_us = 0;
  std::string request_id;
  std::string instructions;
  std::string input;
  std::string output;

  size_t bytes() const { return instructions.size() + input.size() + output.size(); }
};

struct TextKeeper {
  std::function<void(KeptText text)> keep;  // empty: nothing is kept
  size_t bytes_max = size_t{16} << 10;
  std::function<void(Transcript transcript)> transcribe = nullptr;  // empty: traces have no content
};

}  // namespace aurora::model
