// Signals: what the headers of a response say about the provider's quota.
// Source: x-ratelimit-* of OpenAI and its imitators, and anthropic-ratelimit-*. Thread: pure.
// Errors: none; a header that is no number says nothing.
#pragma once

#include <algorithm>

#include "dataplane/routing/capacity/cost.h"
#include "shared/http/message.h"

namespace aurora::capacity {

struct Signals {
  // Under a tenth of some unit is left.
  bool scarce() const;
  // Whether a 429 for a request of this cost is due to its own size, and not to the use of others.
  bool TooSmallFor(const Amounts& cost) const;

  Amounts limit{};  // 0: the headers do not name this unit
  Amounts remaining{};
  Amounts per_second{};
};

// A quick check that spares most responses ReadSignals.
inline bool MayHaveSignals(const http::Head& head) {
  return std::ranges::any_of(head.all(), [](const http::Header& header) {
    return header.name.size() >= std::string_view("x-ratelimit-remaining-tokens").size();
  });
}
Signals ReadSignals(const http::Head& head);

}  // namespace aurora::capacity
