#include "controlplane/cluster/election/node_state.h"

#include <utility>

#include "shared/base/check.h"

namespace aurora::election {

void NodeState::AdoptTerm(Instant now, Term term, Outbox& out) {
  AURORA_CHECK(term > state().term);
  if (role == Role::kLeader || role == Role::kDraining) {
    CloseGate(now, out);
    Emit(out, Event::Kind::kStoodDown, "term " + std::to_string(term) + " has begun");
  }
  Durable& state = disk.Change();
  state.term = term;
  state.voted_for.clear();
  leader.clear();
  heard.reset();
  ToFollower(now + settings.timers.suspect + CampaignDelay());
}

void NodeState::ToFollower(Instant campaign_at) {
  role = Role::kFollower;
  turn.Set(campaign_at);
  campaign.Clear();
  lease.ClearBarrier();
}

void NodeState::Send(const Uid& to, decltype(Message::body) body, Outbox& out) {
  out.messages.push_back({to, Message{disk.durable().term, std::move(body)}});
}

void NodeState::Emit(Outbox& out, Event::Kind kind, std::string detail) const {
  out.events.push_back({kind, state().term, std::move(detail)});
}

Rank NodeState::OwnRank() const {
  constexpr uint32_t kLeavingPenalty = 1'000'000;
  const Slot* slot = state().config.Find(settings.uid);
  const std::string leaders = leader == settings.uid ? "" : ZoneOf(leader);
  return {.priority = settings.priority,
          .penalty = penalty + (slot != nullptr && slot->leaving ? kLeavingPenalty : 0),
          .preferred_zone = !leaders.empty() && !settings.zone.empty() && settings.zone != leaders,
          .uid = settings.uid};
}

std::string NodeState::ZoneOf(const Uid& uid) const {
  const auto peer = peers.find(uid);
  return uid == settings.uid ? settings.zone : peer == peers.end() ? std::string() : peer->second.zone;
}

// The best successor suspects the leader first: the delay is the node's place times a slot, plus jitter.
Duration NodeState::CampaignDelay() {
  const int64_t place = turn.Place(state().config, settings.uid, leader);
  const auto jitter = static_cast<int64_t>(rng.Below(static_cast<uint64_t>(settings.timers.jitter.micros()) + 1));
  return settings.timers.rank_slot * place + Duration::Micros(jitter);
}

std::vector<Uid> NodeState::Everyone() const {
  std::vector<Uid> all;
  for (const auto& [uid, peer] : peers) {
    if (uid != settings.uid && (peer.member || state().config.Votes(uid))) {
      all.push_back(uid);
    }
  }
  return all;
}

bool NodeState::CanLead(Instant now) const {
  return settings.kind == Kind::kNode && data_plane == DataPlane::kReady && disk.Ok(now) && !stopping_since;
}

void NodeState::CloseGate(Instant now, Outbox& out) {
  lease.Close(now, state().term);
  out.gate = Gate{};
}

}  // namespace aurora::election
