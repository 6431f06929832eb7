// Upstream: the attempts that are in flight. Only the stages that send and relay get it. Thread: one loop. Pure.
// Always: another attempt begins by destroying the object of the previous one, so nothing is reset by hand.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "dataplane/proxy/exchange/attempts/attempts.h"
#include "dataplane/proxy/exchange/response/preview.h"
#include "dataplane/proxy/exchange/response/response_relay.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "dataplane/proxy/exchange/state/waiting.h"
#include "dataplane/routing/capacity/permit.h"

namespace aurora::exchange {

struct Attempt {
  explicit Attempt(ClientSide& client) : relay(client.context(), client.request, client.response, client.tracer) {}

  bool takes_native_route() const { return translation != nullptr && translation->native(); }

  std::unique_ptr<translation::Translation> translation;  // null: the request is relayed
  std::unique_ptr<capacity::Permit> permit;               // null: its quota is not paced
  ResponsePreview preview;
  ResponseRelay relay;
};

// The attempts of a request follow each other in one lane. A hedge is an attempt in a second one.
struct Lane {
  Attempts::Latest latest;
  std::optional<Attempt> attempt;
};

// It exists from when an attempt is written that may get a second one (dataplane/proxy/exchange/attempts/race.h).
struct Hedge {
  Instant due = Instant::Never();              // Then a second attempt is considered. Never: none is planned.
  Instant other_target_at = Instant::Never();  // by the target's `hedge_after`
  bool racing = false;                         // Both attempts run, and neither has begun its relay.
  bool within_pool = false;                    // The second attempt goes to another server of the same target.
  std::string first_model;
  Waiting::Position other;  // of the lane that is not selected
  std::unique_ptr<Lane> lane;
};

struct Upstream {
  Upstream() = default;
  Upstream(const Upstream&) = delete;
  Upstream& operator=(const Upstream&) = delete;
  ~Upstream() = default;

  // The attempt of the selected lane. Null: there is none, as before the first one and between two.
  Attempt* attempt() const { return lane->attempt.has_value() ? &*lane->attempt : nullptr; }
  bool takes_native_route() const { return attempt() != nullptr && attempt()->takes_native_route(); }
  bool races() const { return hedge != nullptr && hedge->racing; }
  bool races_within_pool() const { return races() && hedge->within_pool; }
  Instant hedge_due() const { return hedge == nullptr ? Instant::Never() : hedge->due; }
  // Returns when all attempts together have used up their time. A stream that has begun may run for any time.
  Instant TotalDeadline(const Attempts& attempts) const {
    const bool streams = attempt() != nullptr && (attempt()->relay.streaming() || attempts.latest().opened);
    return streams ? Instant::Never() : attempts.deadline();
  }

  Lane* lane = &first_lane;  // The stages work on this one.
  Lane first_lane;
  std::unique_ptr<Hedge> hedge;
};

}  // namespace aurora::exchange
