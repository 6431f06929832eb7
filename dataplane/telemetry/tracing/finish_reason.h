// FinishReason: why the model stopped, read from an answer as it passes.
// Source: the protocols of OpenAI, Anthropic, Google, Amazon and Cohere. Thread: pure. Memory: a few bytes.
// Always: the result is one of a fixed list of words, so that no part of an answer can be taken for one.
#pragma once

#include <string>
#include <string_view>

namespace aurora::telemetry {

class FinishReason {
 public:
  // The next bytes of an answer, however it is divided.
  void Read(std::string_view bytes);
  // The latest one; "" = none was found.
  std::string_view word() const { return word_; }

 private:
  void Search(std::string_view text);

  std::string_view word_;  // of the fixed list
  std::string tail_;       // the last bytes, which may hold the beginning of one
};

}  // namespace aurora::telemetry
