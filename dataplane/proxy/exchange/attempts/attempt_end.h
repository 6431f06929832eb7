// How an attempt is given up, and what it has used. Source: docs/reference/retries.md. Thread: one loop. Pure.
// Always: the usage of an attempt is settled once, either in the row of the request or in a row of its own.
#pragma once

#include <string_view>

#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/routing.h"
#include "dataplane/proxy/exchange/state/upstream.h"
#include "dataplane/proxy/exchange/state/waiting.h"

namespace aurora::exchange {

// Returns the ending of an attempt that has got no response which can be relayed.
inline Ending FailedAttempt(const Attempts& attempts, AttemptFailure failure, std::string_view detail = "") {
  return {EndReason::kUpstreamFailed, attempts.ErrorOf(failure, detail), failure};
}

// Gives up what the current attempt waits for: its question, its place in a queue, and its connection.
void StopAttempt(ClientSide& client, Routing& routing, Waiting& waiting, Outbox& out);

// Writes what the current attempt has seen into `record`, and returns what Settlement needs beside that.
settlement::Ending SummarizeAttempt(const ClientSide& client, const Routing& routing, Attempt* attempt, Phase phase,
                                    model::UsageRecord& record);

// Destroys the current attempt, because another one follows. If the provider bills it, it gets a row and a charge.
void RetireAttempt(ClientSide& client, Routing& routing, Upstream& upstream, Waiting& waiting, Outbox& out);

}  // namespace aurora::exchange
