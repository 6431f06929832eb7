// LastEventWatch: recognizes the event after which a stream has nothing more to say, so that a connection that fails
// afterwards is no error. It needs no protocol, because /p/ does not always name one.
// Source: the streams of OpenAI, Anthropic, Cohere, Google and Amazon. Thread: pure. Memory: two flags.
// Always: in doubt a stream has not ended.
#pragma once

#include <string_view>

namespace aurora::llm {

class LastEventWatch {
 public:
  // Takes the next event, or the beginning of a long one.
  void Read(std::string_view raw);
  // Only comments have followed the last event.
  bool seen() const { return seen_; }

 private:
  bool EndsCandidates(std::string_view raw);

  bool seen_ : 1 = false;
  bool several_candidates_ : 1 = false;
};

}  // namespace aurora::llm
