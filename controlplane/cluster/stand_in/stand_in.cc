#include "controlplane/cluster/stand_in/stand_in.h"

#include <algorithm>
#include <utility>

namespace aurora::standin {
namespace {

constexpr Duration kOfferInterval = Duration::Millis(250);
// A process that was paused has not listened, so a longer time between two ticks counts only this much.
constexpr Duration kCountedStepMax = Duration::Millis(250);
// A new leader waits for at most one promise before it serves. One that takes longer must not block a stand-in.
constexpr Duration kLeaderStartsWithin = Duration::Seconds(2);
// Leaves exchange no offers. They wait until their hubs would have reported a stand-in.
constexpr Duration kLeafPatience = kPatience + Duration::Seconds(2);

}  // namespace

StandIn::StandIn(Instant now, Settings settings) : settings_(std::move(settings)), ticked_at_(now) {}

void StandIn::OnOffer(Instant now, const std::string& node_id, const Offer& offer) {
  if (offer.stage == Stage::kNone) {
    rivals_.erase(node_id);
    is_successor_ = node_id == chosen_ && offer.successor == settings_.node_id;
  } else {
    rivals_[node_id] = {offer.stage, offer.priority, now + kOfferLifetime};
  }
}

void StandIn::Tick(Instant now, const Facts& facts, Outbox& out) {
  std::erase_if(rivals_, [now](const auto& rival) { return rival.second.expires <= now; });
  // After a pause, the others may have forgotten this node's offer and chosen again.
  if (stage_ != Stage::kNone && now - offered_at_ >= kOfferLifetime) {
    Enter(now, Stage::kNone, out);
  }
  CountTime(now, facts);

  const bool is_needed = facts.allowed && !LeaderGoesFirst(now, facts);
  Enter(now, is_needed ? NextStage(facts) : Stage::kNone, out);
  chosen_ = is_needed ? Best(Stage::kServing) : "";
  is_successor_ = false;
}

void StandIn::HandOver(Instant now, const std::string& successor, Outbox& out) {
  if (serves()) {
    Enter(now, Stage::kNone, out);
    out.offer = {.successor = successor};
    chosen_.clear();
  }
}

void StandIn::CountTime(Instant now, const Facts& facts) {
  const Duration step = std::min(now - ticked_at_, kCountedStepMax);
  ticked_at_ = now;

  without_leader_ = facts.leader == Leader::kActive ? Duration() : without_leader_ + step;
  const bool is_best_candidate = Best(Stage::kCandidate) == settings_.node_id;
  best_candidate_for_ = is_best_candidate ? best_candidate_for_ + step : Duration();

  if (facts.leader == Leader::kElected && facts.term != elected_term_) {
    elected_term_ = facts.term;
    elected_at_ = now;
  }
}

bool StandIn::LeaderGoesFirst(Instant now, const Facts& facts) const {
  const bool is_starting = facts.leader == Leader::kElected && now - elected_at_ < kLeaderStartsWithin;
  return facts.leader == Leader::kActive || is_starting;
}

std::string StandIn::Best(Stage stage) const {
  std::string best = stage_ == stage ? settings_.node_id : "";
  int32_t priority = settings_.priority;
  for (const auto& [node_id, rival] : rivals_) {
    const bool is_better = best.empty() || rival.priority > priority || (rival.priority == priority && node_id < best);
    if (rival.stage == stage && is_better) {
      best = node_id;
      priority = rival.priority;
    }
  }
  return best;
}

Stage StandIn::NextStage(const Facts& facts) const {
  if (!facts.can_serve) {
    return Stage::kNone;
  }

  // A stand-in stays when a better node starts, because each change delays requests. Of two that meet, one yields.
  if (const std::string serving = Best(Stage::kServing); !serving.empty()) {
    return serving == settings_.node_id ? Stage::kServing : Stage::kNone;
  }

  if (is_successor_ || best_candidate_for_ >= kCandidacy) {
    return Stage::kServing;
  }
  return without_leader_ >= (facts.leaf ? kLeafPatience : kPatience) ? Stage::kCandidate : Stage::kNone;
}

void StandIn::Enter(Instant now, Stage stage, Outbox& out) {
  const bool must_repeat = stage != Stage::kNone && now - offered_at_ >= kOfferInterval;
  if (stage == stage_ && !must_repeat) {
    return;
  }

  stage_ = stage;
  offered_at_ = now;
  out.serve_until = serves() ? now + kOfferLifetime : Instant();
  out.offer = {.stage = stage, .priority = settings_.priority};
}

}  // namespace aurora::standin
