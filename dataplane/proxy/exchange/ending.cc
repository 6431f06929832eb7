#include "dataplane/proxy/exchange/ending.h"

#include <array>

namespace aurora::exchange {

EndRule RuleOf(EndReason reason, Progress progress) {
  constexpr EndRule kNone{false, EndAction::kNone};
  constexpr EndRule kEnd{false, EndAction::kEndBody};
  constexpr EndRule kError{false, EndAction::kErrorResponse};
  constexpr EndRule kEvent{false, EndAction::kErrorEvent};
  constexpr EndRule kClose{false, EndAction::kClose};
  constexpr EndRule kRetryOrError{true, EndAction::kErrorResponse};
  constexpr EndRule kRetryOrEvent{true, EndAction::kErrorEvent};
  // clang-format off
  static constexpr std::array<std::array<EndRule, 6>, 5> kRules = {{
      //                    kNothing       kKeepAlives    kEvents kLastEvent kBodyPart kResponse
      /* kComplete       */ {kClose,        kClose,        kEnd,   kEnd,      kEnd,     kNone},
      /* kUpstreamFailed */ {kRetryOrError, kRetryOrEvent, kEvent, kEnd,      kClose,   kNone},
      /* kRejected       */ {kError,        kEvent,        kEvent, kEnd,      kClose,   kClose},
      /* kBlocked        */ {kError,        kEvent,        kEvent, kEvent,    kClose,   kClose},
      /* kClientGone     */ {kClose,        kClose,        kClose, kClose,    kClose,   kClose},
  }};
  // clang-format on
  static_assert(static_cast<size_t>(EndReason::kClientGone) + 1 == kRules.size() &&
                static_cast<size_t>(Progress::kResponse) + 1 == kRules[0].size());
  return kRules[static_cast<size_t>(reason)][static_cast<size_t>(progress)];
}

}  // namespace aurora::exchange
