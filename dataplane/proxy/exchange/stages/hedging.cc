#include "dataplane/proxy/exchange/stages/hedging.h"

#include <algorithm>

#include "dataplane/proxy/exchange/attempts/native_route.h"
#include "dataplane/proxy/exchange/attempts/preview_timer.h"
#include "dataplane/proxy/exchange/attempts/quotas.h"

namespace aurora::exchange {

bool Hedging::IsSilent() const {
  return waiting_.in(Phase::kAwaitHead) || (waiting_.in(Phase::kPreview) && upstream_.attempt()->preview.accepted());
}

bool Hedging::MayCallOtherTarget() const {
  if (attempts_.count() > 1 || context_.hedge_credit < kRequestsPerHedge) {
    return false;
  }
  // Only with one workflow for all targets do both attempts send the same filtered request.
  return !routing_.restart.workflows_differ() && client_.replayable() && MayRunTwice(client_.request);
}

Next Hedging::Begin(Outbox& out) {
  if (!IsSilent()) {
    upstream_.hedge.reset();
    return Next::kWait;
  }

  pool::Lease* const lease = attempts_.latest().server.get();
  const pool::Pool* const pool = attempts_.server_pool();
  bool watches_server = lease != nullptr && pool != nullptr && lease->waiting();
  if (watches_server && lease->ShouldMove(*pool, context_.now)) {
    if (MayMoveWithinPool(client_, *attempts_.provider())) {
      race().Begin(/*within_pool=*/true, out);
      return Next::kAttemptDue;
    }
    watches_server = false;
  }

  Hedge& hedge = *upstream_.hedge;
  if (context_.now >= hedge.other_target_at) {
    hedge.other_target_at = Instant::Never();
    if (MayCallOtherTarget() && Quotas(client_, routing_).ReserveElsewhere()) {
      race().Begin(/*within_pool=*/false, out);
      return Next::kAttemptDue;
    }
  }
  hedge.due = std::min(hedge.other_target_at, watches_server ? lease->NextCheck(context_.now) : Instant::Never());
  if (hedge.due == Instant::Never()) {
    upstream_.hedge.reset();
  }
  return Next::kWait;
}

Next Hedging::OnHead(const http::Head& head, Outbox& out) {
  Attempt& parked = *upstream_.first_lane.attempt;
  if (head.status != 200) {
    race().SelectParked();
    const llm::FailureClass failure =
        Quotas(client_, routing_).OnResponse(parked.permit.get(), head, llm::FailureClass::kNone, /*body=*/"");
    (void)attempts_.OnResponse(head, failure, /*replayable=*/false, /*maybe_other_account=*/false);
    race().RetireParked(out);
    return Next::kWait;
  }

  // Headers alone win only if the body cannot show a failure.
  if (!ResponsePreview::MayShowFailure(head)) {
    race().ResumeParked(out);
    return {Next::kResumedAtHead, Next::Response{&head, ""}};
  }
  const bool sniffs = client_.request.may_stream() && ResponsePreview::MayBeMislabelled(head);
  parked.preview.Begin(head, {.classifies = true, .past_opening = true, .sniffs = sniffs}, *context_.buffers);
  upstream_.hedge->other.phase = Phase::kPreview;
  return Next::kWait;
}

Next Hedging::OnBody(std::string_view bytes, Outbox& out) {
  Attempt& parked = *upstream_.first_lane.attempt;
  if (parked.takes_native_route()) {
    bytes = NativeRoute::DecodeBody(parked, upstream_.hedge->other.phase, bytes, *context_.arena);
  }

  const std::optional<llm::FailureClass> failure = parked.preview.Add(bytes, /*last=*/false, *context_.buffers);
  if (failure == llm::FailureClass::kNone) {
    race().ResumeParked(out);
    return Next::kResumedAtBody;
  }
  if (failure.has_value()) {
    race().EndParked(FailureOf(*failure), out);
    return Next::kWait;
  }

  // Its timeouts apply again if it is resumed.
  race().SelectParked();
  AwaitPreview(parked.preview, attempts_.timeouts().idle(), context_.now, attempts_, waiting_);
  race().SelectSecond();
  return Next::kWait;
}

Next Hedging::OnEnd(Outbox& out) {
  race().EndParked(AttemptFailure::kReset, out);
  return Next::kWait;
}

}  // namespace aurora::exchange
