// StreamPosition: where the bytes of a relayed stream end, which decides how it can be ended if the active node is
// lost. Thread: pure. Memory: at most kKeptMax bytes of an event that is spread over several reads.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "dataplane/http/payload/last_event.h"
#include "dataplane/http/payload/sse.h"

namespace aurora::forward {

class StreamPosition {
 public:
  void Advance(std::string_view bytes) {
    while (!bytes.empty()) {
      const llm::SseSplitter::Step step = splitter_.Next(bytes);
      const std::string_view part = bytes.substr(0, step.bytes);
      bytes.remove_prefix(step.bytes);
      if (!step.complete || inside_event()) {
        begun_ += part.substr(0, kKeptMax - begun_.size());
      }
      if (step.complete) {
        last_event_.Read(inside_event() ? begun_ : part);
        begun_.clear();
      }
    }
  }
  bool inside_event() const { return !begun_.empty(); }
  bool at_end() const { return last_event_.seen() && !inside_event(); }

 private:
  static constexpr size_t kKeptMax = 4096;

  llm::SseSplitter splitter_;
  llm::LastEventWatch last_event_;
  std::string begun_;
};

}  // namespace aurora::forward
