// ClusterImpl, limits: which nodes admit requests, and the frames between their data planes.
#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/impl.h"

namespace aurora::cluster {

absl::Status ClusterImpl::OpenLimits() {
  limits::LimitsRelay::Callbacks callbacks;
  callbacks.send = [this](std::string_view uid, std::string frame) {
    v1::ControlFrame out;
    out.set_limits(std::move(frame));
    (void)links_->Send(uid, out);  // the data planes notice a lost frame
  };
  callbacks.send_claims = [this](std::string_view uid, std::string frame) {
    v1::ReplicateFrame out;  // the Control stream takes too few frames a second
    out.set_claims(std::move(frame));
    sync_->Send(std::string(uid), std::move(out));
  };
  callbacks.data_plane_started = [this] { TellLocal(); };  // others must not wait a second to hear of it
  AURORA_ASSIGN_OR_RETURN(
      limits_,
      limits::LimitsRelay::Open(*deps_.loop, deps_.config->storage.runtime_dir + "/limits.sock", std::move(callbacks)));
  return absl::OkStatus();
}

// The connected hubs whose data plane runs, the preferred one first. Draining ones count only if there is no other.
std::vector<limits::Member> ClusterImpl::HubsForLimits() const {
  std::vector<limits::Member> members;
  for (const std::string_view wanted : {"up", "draining"}) {
    for (const streams::Target& hub : hubs_) {
      const streams::PeerState* peer = links_->Find(hub.uid);
      if (sync_->links().up(hub.uid) && peer != nullptr && peer->heartbeat != nullptr &&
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

void ClusterImpl::TellLimits() {
  if (limits_ == nullptr || roster_ == nullptr || changing_role_) {
    return;
  }
  if (leaf_) {
    limits_->SetHubs(HubsForLimits());
    return;
  }
  std::vector<limits::Member> members;
  for (const roster::NodeView& node : roster_->View(uv::Loop::Now()).nodes) {
    if (node.self || !node.accepted || node.role == "witness" || node.status == roster::Status::kLeft ||
        uncounted_.contains(node.uid)) {
      continue;
    }
    limits::Member member{.uid = node.uid};
    if (const streams::PeerState* peer = links_->Find(node.uid); peer != nullptr && peer->up) {
      member.state = node.data_plane == "down" ? limits::MemberState::kDown : limits::MemberState::kLinked;
      member.link = static_cast<uint64_t>(peer->since.micros());
    } else if (node.status == roster::Status::kFailed) {
      member.state = limits::MemberState::kFailed;
    }
    members.push_back(std::move(member));
  }
  std::vector<std::string> leaves;
  for (const hubs::Leaf& leaf : attached_) {
    leaves.push_back(leaf.uid);
  }
  const limits::Phase phase = roster_->cluster_id().empty()    ? limits::Phase::kJoining
                              : change_at_ != Instant::Never() ? limits::Phase::kSteppingDown
                                                               : limits::Phase::kHub;
  limits_->SetMembers(members, leaves, phase);
}

}  // namespace aurora::cluster
