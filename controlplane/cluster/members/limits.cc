#include "controlplane/cluster/members/limits.h"

#include <algorithm>
#include <span>

#include "aurora/v1/sync.pb.h"

namespace aurora::cluster {
namespace {

bool IsSilent(const gossip::MemberList& members, const std::string& node_id) {
  const auto found = std::ranges::lower_bound(members, node_id, {}, &gossip::Member::name);
  return found != members.end() && found->name == node_id && found->silent;
}

}  // namespace

absl::Status LimitsLink::OpenLimits() {
  limits::LimitsRelay::Callbacks callbacks;
  callbacks.send = [this](std::string_view uid, std::string frame) {
    v1::ControlFrame out;
    out.set_limits(std::move(frame));
    (void)deps_.links.Send(uid, out);  // the data planes notice a lost frame
  };
  callbacks.send_claims = [this](std::string_view uid, std::string frame) {
    v1::ReplicateFrame out;  // the Control stream takes too few frames a second
    out.set_claims(std::move(frame));
    deps_.role.OnClaimsSent(uid);
    deps_.sync.Send(std::string(uid), std::move(out));
  };
  callbacks.data_plane_started = [this] {
    deps_.roster_driver.TellLocal();
  };  // others must not wait a second to hear of it
  AURORA_ASSIGN_OR_RETURN(relay_,
                          limits::LimitsRelay::Open(deps_.loop, deps_.self.config.storage.runtime_dir + "/limits.sock",
                                                    std::move(callbacks)));
  return absl::OkStatus();
}

// The connected hubs whose data plane runs, the preferred one first. Draining ones count only if there is no other.
std::vector<limits::Member> LimitsLink::HubsForLimits() const {
  std::vector<limits::Member> members;
  for (const std::string_view wanted : {"up", "draining"}) {
    for (const streams::Target& hub : deps_.role.uplinks()) {
      const streams::PeerState* peer = deps_.links.Find(hub.uid);
      if (deps_.sync.links().up(hub.uid) && peer != nullptr && peer->heartbeat != nullptr &&
          peer->heartbeat->data_plane() == wanted) {
        members.push_back({hub.uid, limits::MemberState::kLinked});
      }
    }
    if (!members.empty()) {
      break;
    }
  }
  return members;
}

// A hub that drains, or that better ones have replaced, still settles the requests that it has admitted. It is listed
// as away, so that it gets no new ones.
void LimitsLink::AddRetiringHubs(std::vector<limits::Member>& hubs) const {
  for (const streams::PeerState* peer : deps_.links.Peers()) {
    if (deps_.sync.links().up(peer->uid) && peer->heartbeat != nullptr && peer->heartbeat->data_plane() != "down" &&
        std::ranges::count(hubs, peer->uid, &limits::Member::uid) == 0) {
      hubs.push_back({peer->uid, limits::MemberState::kAway});
    }
  }
}

limits::Census LimitsLink::TakeCensus() const {
  limits::Census census;
  // With few survivors to confirm it, a suspicion lasts half a minute.
  const bool counts_suspects = !deps_.role.leaf() || !HubsForLimits().empty();
  const std::shared_ptr<const gossip::MemberList> seen = deps_.gossip.Members();
  for (const hubs::Node& node : std::span(deps_.role.nodes()).subspan(1)) {
    const bool responds = (counts_suspects || !node.suspect) && !(deps_.role.leaf() && IsSilent(*seen, node.node_id));
    census.live_nodes += node.member && !node.witness && responds ? 1U : 0U;
    census.live_leaves += node.member && node.leaf ? 1U : 0U;
  }
  // A new hub may join through another new one before gossip shows it the leaves, which have the only totals.
  const replication::Replicator* const core = deps_.sync.core();
  const bool waiting = core == nullptr || core->admission() == replication::Admission::kWaiting;
  const auto is_member = [](const auto& each) { return each.second.IsMember(); };
  if (census.live_leaves == 0 && !deps_.role.leaf() &&
      ((waiting && deps_.self.first_cluster_id.empty()) ||
       std::ranges::any_of(deps_.role.directory().entries(), is_member))) {
    census.live_leaves = 1;
  }
  return census;
}

void LimitsLink::TellLimits() {
  if (relay_ == nullptr || deps_.role.changing()) {
    return;
  }
  relay_->SetCensus(TakeCensus());
  if (deps_.role.leaf()) {
    std::vector<limits::Member> hubs = HubsForLimits();
    AddRetiringHubs(hubs);
    relay_->SetHubs(hubs);
    return;
  }
  // After the loss of most nodes gossip needs minutes for its verdicts. Otherwise a silent hub may be one that only
  // this node cannot reach.
  const std::shared_ptr<const gossip::MemberList> seen = deps_.gossip.Members();
  const bool most_are_silent =
      std::ranges::count_if(*seen, &gossip::Member::silent) * 2 > std::ssize(deps_.role.nodes());
  std::vector<limits::Member> members;
  for (const roster::NodeView& node : deps_.roster.View(uv::Loop::Now()).nodes) {
    if (node.self || !node.accepted || node.role == "witness" || node.status == roster::Status::kLeft) {
      continue;
    }
    limits::Member member{.uid = node.uid};
    if (const streams::PeerState* peer = deps_.links.Find(node.uid); peer != nullptr && peer->up) {
      // A starting hub does not wait for one that is down, so only a heartbeat may say that it is.
      const bool down = peer->heartbeat != nullptr && peer->heartbeat->data_plane() == "down";
      member.state = down ? limits::MemberState::kDown : limits::MemberState::kLinked;
      member.link = static_cast<uint64_t>(peer->since.micros());
    } else if (node.status == roster::Status::kFailed || (most_are_silent && IsSilent(*seen, node.node_id))) {
      member.state = limits::MemberState::kFailed;
    }
    members.push_back(std::move(member));
  }
  std::vector<std::string> leaves;
  for (const hubs::Leaf& leaf : deps_.role.attached()) {
    leaves.push_back(leaf.uid);
  }
  const limits::Phase phase = deps_.roster.cluster_id().empty() ? limits::Phase::kJoining
                              : deps_.role.change_decided()     ? limits::Phase::kSteppingDown
                                                                : limits::Phase::kHub;
  relay_->SetMembers(members, leaves, phase);
}

void LimitsLink::OnFrame(const std::string& uid, const std::string& frame) {
  if (relay_ != nullptr) {
    relay_->OnFrame(uid, frame);
  }
}

void LimitsLink::OnClaims(const std::string& uid, const std::string& frame) {
  if (relay_ != nullptr) {
    relay_->OnClaims(uid, frame);
  }
}

}  // namespace aurora::cluster
