// How a request ends. A stage that cannot go on returns an Ending, and one table turns its reason and the progress of
// the response into what the client sees.
// Source: docs/internals/request-path.md#how-a-request-ends. Thread: values.
#pragma once

#include <cstdint>

#include "dataplane/proxy/admission/rejection.h"
#include "dataplane/routing/retries/retry.h"

namespace aurora::exchange {

enum class EndReason : uint8_t {
  kComplete,
  kUpstreamFailed,  // also by a timeout
  kRejected,        // by this node: a rule, a limit, a revocation, a shutdown, or a response that it cannot check
  kBlocked,         // by a filter of the response
  kClientGone,      // it has left, stalls, or sends what is no request
};

// What the client has received.
enum class Progress : uint8_t {
  kNothing,
  kKeepAlives,  // the headers of a stream and comments, all of this node
  kEvents,
  kLastEvent,  // the stream's protocol has nothing more to say
  kBodyPart,
  kResponse,  // all of it
};

enum class EndAction : uint8_t {
  kNone,
  kEndBody,
  kErrorResponse,
  kErrorEvent,
  kClose,  // so that the client cannot take the response for complete
};

struct EndRule {
  bool may_retry = false;  // if Attempts agrees, another attempt follows instead of the action
  EndAction action = EndAction::kNone;
};
EndRule RuleOf(EndReason reason, Progress progress);

struct Ending {
  Ending(EndReason why, const admission::Rejection& with, AttemptFailure of = AttemptFailure::kNone)
      : reason(why), failure(of), rejection(with) {}
  explicit Ending(EndReason why) : Ending(why, {{}, model::Outcome::kCancelled}) {}
  explicit Ending(const admission::Rejection& with) : Ending(EndReason::kRejected, with) {}

  EndReason reason;
  AttemptFailure failure;
  admission::Rejection rejection;
};

using admission::Unavailable;
inline constexpr admission::Rejection kShuttingDown{
    {503, "shutting_down", "This node is shutting down.", ""}, model::Outcome::kCancelled, admission::kRetrySoon};

}  // namespace aurora::exchange
