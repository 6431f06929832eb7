#include "dataplane/proxy/exchange/attempts/race.h"

#include <algorithm>
#include <utility>

#include "dataplane/http/roles/ties.h"
#include "dataplane/proxy/exchange/attempts/attempt_end.h"
#include "dataplane/proxy/exchange/attempts/target.h"

namespace aurora::exchange {

bool MayRunTwice(const ClientRequest& request) {
  constexpr size_t kBodyBytesMax = size_t{1} << 20;  // It is parsed on the loop.
  if (request.route().action != routes::Action::kGenerate || request.body().size() > kBodyBytesMax) {
    return false;
  }
  dialect::JsonTree tree;
  return !request.MayBelongToOtherAccount(400) && tree.Parse(request.body()) &&
         roles::TieOf(tree.root()) == roles::Tie::kNone;
}

bool MayMoveWithinPool(const ClientSide& client, const model::Provider& provider) {
  // A provider that sends a bill would charge for both attempts.
  if (!client.replayable() || !provider.self_hosted()) {
    return false;
  }
  const routes::Action action = client.request.route().action;
  if (action == routes::Action::kGenerate) {
    return MayRunTwice(client.request);
  }
  const bool embeds = action == routes::Action::kEmbed || action == routes::Action::kEmbedOne;
  return embeds || action == routes::Action::kMedia || client.request.route().endpoint == model::Endpoint::kCompletions;
}

void Race::Plan() {
  constexpr uint32_t kHedgesSavedMax = 10;
  if (upstream_.hedge != nullptr) {
    return;
  }

  Context& context = client_.context();
  context.hedge_credit = std::min(context.hedge_credit + 1, kHedgesSavedMax * kRequestsPerHedge);
  upstream_.hedge = std::make_unique<Hedge>();
  upstream_.hedge->due = context.now + routing_.attempts.alias_target()->hedge_after;
  upstream_.hedge->other_target_at = upstream_.hedge->due;
}

void Race::PlanWithinPool() {
  if (upstream_.hedge == nullptr) {
    upstream_.hedge = std::make_unique<Hedge>();
  }

  // A request has only one race.
  if (Hedge& hedge = *upstream_.hedge; hedge.lane == nullptr) {
    hedge.due = std::min(hedge.other_target_at, routing_.attempts.latest().server->NextCheck(client_.context().now));
  }
}

void Race::Begin(bool within_pool, Outbox& out) {
  if (!within_pool) {
    client_.context().hedge_credit -= kRequestsPerHedge;
  }
  client_.tracer.EndAttempt(AttemptFailure::kHedged, client_.request.age());

  Hedge& hedge = *upstream_.hedge;
  hedge.due = Instant::Never();
  hedge.racing = true;
  hedge.within_pool = within_pool;
  hedge.first_model = client_.record().model.view();
  hedge.other = {.phase = Phase::kDial};
  hedge.lane = std::make_unique<Lane>();
  SelectSecond();
  out.parking |= Outbox::kPark;
}

void Race::Select(Lane& lane) {
  if (upstream_.lane != &lane) {
    upstream_.lane = &lane;
    waiting_.Swap(upstream_.hedge->other);
  }
  routing_.attempts.Select(lane.latest);
  RecordTarget(client_, routing_.attempts, upstream_.attempt());
}

// Records the selected attempt, and goes on with the other one alone.
void Race::RetireSelected(Lane& other, Outbox& out) {
  AttemptFailure& failure = routing_.attempts.latest().failure;
  failure = failure == AttemptFailure::kNone ? AttemptFailure::kHedged : failure;
  routing_.attempts.LogAttempt(failure);
  RetireAttempt(client_, routing_, upstream_, waiting_, out);
  upstream_.lane->latest = {};  // This frees its place at the server of a pool.

  Select(other);
  upstream_.hedge->racing = false;
}

void Race::EndParked(AttemptFailure failure, Outbox& out) {
  SelectParked();
  if (failure == AttemptFailure::kHedged) {
    routing_.attempts.Withdraw();
  } else {
    (void)routing_.attempts.OnFailure(failure, /*replayable=*/false);
  }
  RetireParked(out);
}

void Race::RetireParked(Outbox& out) {
  RetireSelected(*upstream_.hedge->lane, out);
  out.parking |= Outbox::kCloseParked;
}

void Race::ResumeParked(Outbox& out) {
  Tracer& tracer = client_.tracer;
  StopAttempt(client_, routing_, waiting_, out);
  tracer.EndAttempt(AttemptFailure::kHedged, client_.request.age());
  if (upstream_.hedge->within_pool && upstream_.attempt() != nullptr) {
    upstream_.first_lane.attempt->permit = std::move(upstream_.attempt()->permit);  // Dispatch has only lent it.
  }
  RetireSelected(upstream_.first_lane, out);
  upstream_.hedge.reset();

  out.close_upstream = out.release_upstream = false;  // They would concern the resumed connection.
  out.parking |= Outbox::kResume;
  if (tracer.active()) {
    tracer.BeginAttempt(*routing_.attempts.provider(), routing_.attempts.credential(), client_.record().model.view(),
                        client_.request.age(), client_.context().rng);
    tracer.OnStatus(upstream_.attempt()->preview.status());
  }
}

}  // namespace aurora::exchange
