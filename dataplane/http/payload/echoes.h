// WithoutEchoes: a provider's sentence without what it repeats of a request. Many providers quote the prompt or the key
// in an error, and neither may reach the request log. Thread: pure.
// Bounds: the first 64 words of the sentence; one pass over a request of up to kEchoSearchMax bytes.
// Always: "..." stands for each of these:
// - three words in a row that the request has in a row;
// - a word of the request, unless it is a usual word of error messages, a count of tokens or a part of the model's
// name;
// - a word of the credential, a word that looks like a key, and one that the provider has cut or masked;
// - characters other than printable ASCII.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace aurora::llm {

inline constexpr size_t kEchoSearchMax = size_t{128} * 1024;

// What the provider got.
struct Sent {
  std::string_view request = {};  // if it is empty or too large to search, every word counts as one of it
  std::string_view credential = {};
  std::string_view model = {};
};

// Sentence and request may hold the escapes of JSON.
std::string WithoutEchoes(std::string_view sentence, const Sent& sent);

}  // namespace aurora::llm
