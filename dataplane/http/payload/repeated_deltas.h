// RepeatedDeltas: recognises the events of a stream that only continue the text of the one before them. They have the
// same EventFacts but for `quarters`, so they need not be read. Thread: pure. Memory: that of a DeltaShape.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string_view>

#include "dataplane/http/payload/delta_shape.h"
#include "dataplane/http/payload/event_facts.h"
#include "dataplane/http/payload/text_find.h"
#include "dataplane/http/payload/token_estimate.h"

namespace aurora::llm {

class RepeatedDeltas {
 public:
  // Returns EventFacts::quarters. 0: the event must be read, and then be passed to Learn.
  uint64_t QuartersOf(std::string_view event) {
    const uint64_t quarters = TextQuarters(shape_.TextOf(event));
    if (quarters == 0) {
      return 0;
    }
    misses_ = 0;
    return std::max(quarters, kQuartersPerToken);
  }

  // `data` and `facts` are those of `event`.
  void Learn(std::string_view event, std::string_view data, const EventFacts& facts) {
    shape_.Forget();
    const bool only_text =
        facts.quarters > 0 && facts.error.empty() && !facts.has_usage && !facts.has_finish_reason && !facts.closes;

    // Some providers give each event an id or a time. Then no two are alike, and the attempts become ever rarer.
    if (only_text && std::has_single_bit(++misses_)) {
      shape_.Learn(event, SoleOutputOf(data));
    }
  }

 private:
  static std::string_view SoleOutputOf(std::string_view json) {
    std::string_view output;
    for (size_t open = json.find('"'); open != std::string_view::npos;) {
      const char* const close = ReadToQuote(json.begin() + open + 1, json.end());
      if (close == nullptr) {
        return {};
      }
      const std::string_view text(json.begin() + open + 1, close);
      if (!text.empty() && OpensOutput(json, open)) {
        if (!output.empty()) {
          return {};
        }
        output = text;
      }
      open = json.find('"', open + text.size() + 2);
    }
    return output;
  }

  DeltaShape shape_;
  uint32_t misses_ = 0;
};

}  // namespace aurora::llm
