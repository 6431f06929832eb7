// BlockQueue: puts the events of a stream in the order of their blocks. Providers of Chat Completions interleave
// parallel tool calls, and the clients of other protocols expect each block to end before the next one starts.
// Thread: pure. Memory: the text of the blocks that wait; nothing while blocks do not overlap.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/functional/function_ref.h"
#include "dataplane/translate/ir/answer.h"

namespace aurora::dialect {

class BlockQueue {
 public:
  using Write = absl::FunctionRef<void(const Event&)>;

  // Passes on the event if its block is the current one, and then those that have waited for it.
  void Push(const Event& event, Write write);

 private:
  // The views of the events are set again when they are passed on.
  struct Waiting {
    Event open;
    Event close;
    bool closed = false;
    std::string id, name, space, text, signature;
  };
  void Hold(const Event& event);

  uint32_t current_ = 0;
  std::map<uint32_t, Waiting> waiting_;
};

}  // namespace aurora::dialect
