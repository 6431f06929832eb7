// LastEventWatch: recognizes the event after which a stream has nothing more to say, so that a connection that fails
// afterwards is no error. It needs no protocol, because /p/ does not always name one.
// Source: the streams of OpenAI, Anthropic, Cohere and Amazon. Thread: pure.
// Always: in doubt a stream has not ended. Google has no last event: usage or another candidate may follow a finish
// reason.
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
  bool seen_ = false;
};

}  // namespace aurora::llm
