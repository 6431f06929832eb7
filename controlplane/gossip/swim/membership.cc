#include "controlplane/gossip/swim/membership.h"

#include <algorithm>
#include <utility>

#include "controlplane/gossip/swim/pick.h"
#include "shared/base/check.h"

namespace aurora::membership {

using gossipwire::Alive;
using gossipwire::Dead;
using gossipwire::Suspect;

namespace {
constexpr Duration kContestedFor = Duration::Seconds(60);
// A failed probe costs health only if its helpers are silent too, so a single failure starts no roll call.
constexpr int kRollCallHealth = 2;
}  // namespace

Membership::Membership(Config config, Identity self, uint64_t seed)
    : config_(std::move(config)),
      self_(std::move(self)),
      rng_(seed),
      table_(config_.max_members),
      awareness_(config_.awareness_max),
      prober_({config_, self_, rng_, table_, awareness_, stats_, gossiper_, stream_id_}) {
  AURORA_CHECK(!self_.name.empty() && !self_.address.empty() && self_.start_incarnation > 0);
}

void Membership::Start(Instant now, Outbox& out) {
  started_ = heard_ = now;
  own_ = table_.Insert(self_.name, now, rng_);
  own_->address = self_.address;
  own_->meta = self_.meta;
  own_->versions = self_.versions;
  own_->incarnation = self_.start_incarnation;
  own_->state = NodeState::kAlive;
  out.persist_incarnation = own_->incarnation;
  gossiper_.SetPhase(now + Stagger(config_.gossip_interval));
  prober_.Start(own_, now + Stagger(config_.probe_period));
  next_push_pull_ = now + Stagger(PushPullPeriod());
  if (Aurora()) {
    next_rejoin_ = now + Stagger(config_.lonely_rejoin_interval);
  }
  gossiper_.Broadcast(now, self_.name, AliveOf(*own_));
}

void Membership::Receive(Instant now, const Address& from, const Message& message, Outbox& out) {
  NoticeStall(now);
  heard_ = now;
  if (const auto* ping = std::get_if<gossipwire::Ping>(&message)) {
    prober_.OnPing(from, *ping, out);
  } else if (const auto* ack = std::get_if<gossipwire::Ack>(&message)) {
    if (!prober_.OnAck(*ack, out) && !roll_call_.OnAck(ack->sequence)) {
      OnCheckAck(now, ack->sequence, out);
    }
  } else if (const auto* alive = std::get_if<Alive>(&message)) {
    OnAlive(now, from, *alive, out);
  } else if (const auto* suspect = std::get_if<Suspect>(&message)) {
    OnSuspect(now, from, *suspect, out);
  } else if (const auto* dead = std::get_if<Dead>(&message)) {
    OnDead(now, from, *dead, out);
  } else if (const auto* indirect = std::get_if<gossipwire::IndirectPing>(&message)) {
    prober_.OnIndirectPing(now, from, *indirect, out);
  } else if (const auto* nack = std::get_if<gossipwire::Nack>(&message)) {
    prober_.OnNack(*nack);
  } else {
    ++stats_.dropped_invalid;
  }
}

void Membership::Tick(Instant now, Outbox& out) {
  NoticeStall(now);
  if (const std::optional<Suspect> suspect = prober_.EndProbeIfDue(now, out)) {
    OnSuspect(now, self_.address, *suspect, out);
    if (awareness_.score() >= kRollCallHealth) {
      roll_call_.Request();
    }
  }
  prober_.StartProbeIfDue(now, out);
  prober_.TickRelays(now, out);
  TickChecks(now, out);
  TickSuspicions(now, out);
  TickExchange(now, out);
  TickGossip(now, out);
}

Instant Membership::NextDeadline() const {
  return std::min({gossiper_.due(), prober_.NextDeadline(), next_push_pull_, next_rejoin_, suspicion_due_, check_due_});
}

void Membership::NoticeStall(Instant now) {
  if (!config_.stall_guard || !Aurora()) {
    return;
  }
  const Instant due = NextDeadline();
  if (due < now && now - due > config_.stall_threshold) {
    NoteLateness(now, now - due);
  }
}

void Membership::NoteLateness(Instant now, Duration lateness) {
  (void)now;
  // Missed answers may lie unread in the socket, so also leave time to read them.
  const Duration by = lateness + config_.stall_threshold;
  ++stats_.stalls;
  awareness_.Add(1);
  prober_.Postpone(by);
  for (AddressCheck& check : checks_) {
    check.deadline = check.deadline + by;
  }
  for (Record* record : suspects_) {
    record->suspicion->Postpone(by);
  }
  suspicion_due_ = suspicion_due_ + by;
}

// --- dissemination ---------------------------------------------------------------------------------------------------

void Membership::TickGossip(Instant now, Outbox& out) {
  if (now < gossiper_.due()) {
    return;
  }
  Pick(table_, rng_, picked_, config_.gossip_nodes, [&](const Record& r) {
    return &r != own_ && (!r.dead_or_left() ||
                          (r.state == NodeState::kDead && now - r.changed <= config_.gossip_to_the_dead));
  });
  gossiper_.SendRound(now, picked_, out);
  if (leaving_ && !left_told_ && (picked_.empty() || !gossiper_.queue().Contains(self_.name))) {
    left_told_ = true;
    Emit(out, Event::Kind::kLeft, *own_);
  }
}

// --- small helpers ---------------------------------------------------------------------------------------------------

Alive Membership::AliveOf(const Record& r) const { return {r.incarnation, r.name, r.address, r.meta, r.versions}; }

Message Membership::AccusationOf(const Record& r) const {
  switch (r.state) {
    case NodeState::kSuspect:
      return Suspect{r.incarnation, r.name, self_.name};
    case NodeState::kLeft:
      return Dead{r.incarnation, r.name, r.name};
    case NodeState::kAlive:
    case NodeState::kDead:
      break;
  }
  return Dead{r.incarnation, r.name, self_.name};
}

void Membership::Emit(Outbox& out, Event::Kind kind, const Record& r, std::string detail) const {
  out.events.push_back({kind, r.name, r.address, r.incarnation, r.guest, std::move(detail)});
}

void Membership::Notice(Instant now, Event event, Outbox& out) {
  Instant& after = notice_after_[static_cast<size_t>(event.kind)];
  if (now >= after) {
    after = now + Duration::Seconds(1);
    out.events.push_back(std::move(event));
  }
}

Duration Membership::Stagger(Duration interval) {
  return Duration::Micros(static_cast<int64_t>(rng_.Below(static_cast<uint64_t>(interval.micros()))));
}

size_t Membership::LiveCount() const {
  size_t count = 0;
  for (size_t i = 0; i < table_.listed(); ++i) {
    count += !table_.At(i)->dead_or_left() && !table_.At(i)->guest ? size_t{1} : size_t{0};
  }
  return count;
}

void Membership::UpdateMeta(Instant now, std::string meta, Outbox& out) {
  AURORA_CHECK(meta.size() <= 512);
  if (const auto parsed = ParseMeta(meta); config_.node_meta && parsed && !parsed->cluster_id.empty()) {
    config_.cluster_id = parsed->cluster_id;
  }
  self_.meta = meta;
  own_->meta = std::move(meta);
  if (leaving_ || own_->incarnation == UINT32_MAX) {
    return;
  }
  out.persist_incarnation = ++own_->incarnation;
  gossiper_.Broadcast(now, self_.name, AliveOf(*own_));
}

void Membership::Leave(Instant now, Outbox& out) {
  if (leaving_) {
    return;
  }
  leaving_ = true;
  own_->state = NodeState::kLeft;
  own_->changed = now;
  prober_.Stop();
  next_push_pull_ = next_rejoin_ = Instant::Never();
  // While two nodes claim our name we send no answer, because others would attribute it to the other node.
  if (Aurora() && contested_ && now - *contested_ < kContestedFor) {
    left_told_ = true;
    Emit(out, Event::Kind::kLeft, *own_);
    return;
  }
  gossiper_.Broadcast(now, self_.name, Dead{own_->incarnation, self_.name, self_.name});
  gossiper_.Hurry(now);
  TickGossip(now, out);
}

}  // namespace aurora::membership
