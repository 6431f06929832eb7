// LastEventWatch: recognizes the event after which a stream has nothing more to say, so that a connection that fails
// afterwards is no error. It needs no protocol, because /p/ does not always name one.
// Source: the streams of OpenAI, Anthropic, Cohere and Amazon. Thread: pure.
// Always: in doubt a stream has not ended. Google has no last event: usage or another candidate may follow a finish
// reason.
#pragma once

#include <string_view>

namespace aurora::llm {

// An event from its name or its data on, without the blank lines, comments and ids before them.
std::string_view SkipPreface(std::string_view raw);
inline std::string_view WithoutPreface(std::string_view raw) {
  return raw.starts_with('d') || raw.starts_with('e') ? raw : SkipPreface(raw);
}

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
