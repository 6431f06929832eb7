// How long an attempt may take while the start of its response is held back. Thread: one loop. Pure.
#pragma once

#include <algorithm>

#include "dataplane/proxy/exchange/attempts/attempts.h"
#include "dataplane/proxy/exchange/response/preview.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

// The body of a response that will not be relayed is awaited no longer than this.
inline constexpr Duration kFailedBodyTimeMax = Duration::Millis(500);

// Is called whenever a part of the response has arrived. `silence` is how long the provider may send nothing, unless
// the target allows less.
inline void AwaitPreview(const ResponsePreview& preview, Duration silence, Instant now, Attempts& attempts,
                         Waiting& waiting) {
  waiting.Enter(Phase::kPreview);
  if (preview.brief()) {
    return;
  }

  // A target's own timeout runs on until the first event.
  attempts.latest().opened = preview.opened();
  if (preview.status() == 429) {
    waiting.set_deadline(now + kFailedBodyTimeMax);
  } else if (preview.opened() || !attempts.timeouts().has_own()) {
    waiting.set_deadline(std::min(now + silence, attempts.timeouts().first_token_deadline()));
  }
}

}  // namespace aurora::exchange
