// OneChoice: follows the `index` in a stream of Chat Completions whose request has asked for one choice. Some servers
// count their tokens in it, and clients join those tokens all the same. Source: docs/guardrails.md. Thread: one at a
// time.
#pragma once

#include <algorithm>
#include <cstdint>

#include "dataplane/base/json/json.h"

namespace aurora::guard {

class OneChoice {
 public:
  enum class Index : uint8_t {
    kRight,
    kCounter,    // it must become 0
    kAmbiguous,  // the server seems to send several choices after all
  };

  Index Take(dialect::Json choices) {
    size_t count = 0;
    for (const dialect::Json choice : choices) {
      const int64_t index = choice["index"].Int().value_or(0);
      highest_ = std::max(highest_, index);
      if ((++count > 1 && highest_ > 0) || (index < highest_ && HasContent(choice))) {
        return Index::kAmbiguous;
      }
    }
    return count == 0 || (*choices.begin())["index"].Int().value_or(0) == 0 ? Index::kRight : Index::kCounter;
  }

 private:
  // The last events, with the finish reason or the usage, may have any index.
  static bool HasContent(dialect::Json choice) {
    bool found = !choice["text"].text().empty();
    for (const dialect::Json member : choice["delta"]) {
      found = found || (member.name() != "role" && !(member.is_string() ? member.text().empty() : member.empty()));
    }
    return found;
  }

  int64_t highest_ = 0;
};

}  // namespace aurora::guard
