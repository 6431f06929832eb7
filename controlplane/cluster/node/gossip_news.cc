// ClusterImpl, what gossip reports: its events and its members, for the roster and for the role of this node.
#include <algorithm>
#include <utility>

#include "controlplane/cluster/hubs/plan.h"
#include "controlplane/cluster/node/impl.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/gossip/wire/address.h"
#include "shared/log/log.h"

namespace aurora::cluster {
namespace {

roster::GossipState StateOf(gossipwire::NodeState state) {
  switch (state) {
    case gossipwire::NodeState::kAlive:
      return roster::GossipState::kAlive;
    case gossipwire::NodeState::kSuspect:
      return roster::GossipState::kSuspect;
    case gossipwire::NodeState::kDead:
      return roster::GossipState::kFailed;
    case gossipwire::NodeState::kLeft:
      return roster::GossipState::kLeft;
  }
  return roster::GossipState::kUnknown;
}

// A newcomer in `plan.demote` is about to announce that it is a leaf.
roster::GossipNews NewsOf(const gossip::Member& member, const hubs::Plan& plan) {
  roster::GossipNews news;
  news.node_id = member.name;
  news.state = StateOf(member.state);
  news.guest = member.guest;
  news.gossip_addr = gossipwire::FormatAddress(member.address);
  if (const auto meta = membership::ParseMeta(member.meta); meta && !member.guest) {
    news.uid = meta->uid;
    news.cluster_id = meta->cluster_id;
    news.leaf =
        (meta->placement && meta->placement->leaf) || (meta->cluster_id.empty() && plan.demote.contains(meta->uid));
    news.sync_addr = gossipwire::FormatAddress({member.address.ip, meta->sync_port});
  }
  return news;
}

}  // namespace

gossip::GossipCallbacks ClusterImpl::GossipHooks() {
  gossip::GossipCallbacks callbacks;
  callbacks.on_events = [this](std::span<const membership::Event> events) { OnGossipEvents(events); };
  callbacks.on_refused = [this](const gossip::PeerRefused& refused) { OnGossipRefused(refused); };
  callbacks.on_dropping_seeds = [this](const std::vector<std::string>& seeds) { OnDroppingSeeds(seeds); };
  callbacks.on_persist = [this](uint32_t incarnation) {
    deps_.election->Submit([incarnation](identity::ElectionDb& db) { return db.SetIncarnation(incarnation); });
  };
  return callbacks;
}

void ClusterImpl::OnGossipEvents(std::span<const membership::Event> events) {
  for (const membership::Event& event : events) {
    using Kind = membership::Event::Kind;
    const std::string at = gossipwire::FormatAddress(event.address);
    switch (event.kind) {
      case Kind::kForeign:
        Step([&](Instant now, int64_t, auto& out) { roster_->OnGossipForeign(now, event.node, event.detail, out); });
        break;
      case Kind::kConflict:
        Tell(true, "gossip_name_conflict",
             "two nodes have the id " + event.node + ", one at " + at + ": " + event.detail +
                 "; give each its own cluster.node_id");
        break;
      case Kind::kOneWayUdp:
        Tell(true, "gossip_udp_blocked",
             "only TCP reaches " + event.node + " at " + at + ": open UDP on the gossip port between the nodes");
        break;
      case Kind::kAlarm:
        Tell(true, "gossip_alarm", "gossip about " + event.node + " was ignored: " + event.detail);
        break;
      case Kind::kSelfAccused:
        log::Warn("this node was suspected to have failed and refuted it", {{"accused_by", event.detail}});
        break;
      default:
        log::Debug("gossip", {{"node", event.node}, {"kind", static_cast<int>(event.kind)}, {"address", at}});
        break;
    }
  }
  SyncMembers();
  for (const membership::Event& event : events) {
    if (event.kind == membership::Event::Kind::kJoin || event.kind == membership::Event::Kind::kRejoin) {
      links_->DialNow(event.node);
    }
  }
}

// Passes on the whole list; the roster keeps what is new.
void ClusterImpl::SyncMembers() {
  std::set<std::string> seen;
  const std::shared_ptr<const gossip::MemberList> members = gossip_->Members();
  ReadNodes(*members);
  ReviewRole();
  const hubs::Plan plan = hubs::MakePlan(nodes_, false, EnoughHubs());
  Step([&](Instant now, int64_t wall, auto& out) {
    for (const gossip::Member& member : *members) {
      if (!member.self) {
        seen.insert(member.name);
        roster_->OnGossip(now, wall, NewsOf(member, plan), out);
      }
    }
    for (const std::string& name : seen_in_gossip_) {
      if (!seen.contains(name)) {
        roster::GossipNews forgotten;
        forgotten.node_id = name;
        roster_->OnGossip(now, wall, forgotten, out);
      }
    }
  });
  seen_in_gossip_ = std::move(seen);
  ReviewLeaves();
  ReviewUplinks();
  if (std::exchange(changing_role_, false)) {
    TellLocal();
    TellSync();
    TellLimits();
  }
}

// Introduce every peer we have a stream to, or this node cannot confirm suspicions yet. After a start, gossip asks only
// the seeds, and the first node's only seed may be itself.
void ClusterImpl::MeetInGossip(const std::string& node_id, const std::string& gossip_addr) {
  const auto members = gossip_->Members();
  const bool known = std::any_of(members->begin(), members->end(), [&](const gossip::Member& m) {
    return m.name == node_id && m.state == gossipwire::NodeState::kAlive;
  });
  if (const auto address = gossipwire::ParseAddress(gossip_addr); address && !known) {
    gossip_->Contact(*address);
  }
}

}  // namespace aurora::cluster
