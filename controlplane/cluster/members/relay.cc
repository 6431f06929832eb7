#include "controlplane/cluster/members/relay.h"

#include <utility>

#include "aurora/v1/limits.pb.h"
#include "shared/base/node_number.h"
#include "shared/log/log.h"

namespace aurora::limits {
namespace {

v1::LimitsMember::State ToProto(MemberState state) {
  switch (state) {
    case MemberState::kAway:
      return v1::LimitsMember::AWAY;
    case MemberState::kLinked:
      return v1::LimitsMember::LINKED;
    case MemberState::kFailed:
      return v1::LimitsMember::FAILED;
    case MemberState::kDown:
      return v1::LimitsMember::DOWN;
  }
  return v1::LimitsMember::AWAY;
}

}  // namespace

absl::StatusOr<std::unique_ptr<LimitsRelay>> LimitsRelay::Open(uv::Loop& loop, const std::string& path,
                                                               Callbacks callbacks) {
  std::unique_ptr<LimitsRelay> relay(new LimitsRelay(loop, std::move(callbacks)));
  uv::PacketListener::Callbacks accept;
  accept.observer = [self = relay.get()]() -> uv::PacketObserver* { return self; };
  accept.accepted = [self = relay.get()](std::unique_ptr<uv::PacketSocket> socket) {
    self->data_plane_ = std::move(socket);  // a data plane that starts replaces one that has died
    self->data_plane_->EnableBacklog();
    self->TellMembers();
    self->callbacks_.data_plane_started();
  };
  AURORA_ASSIGN_OR_RETURN(relay->listener_, uv::PacketListener::Open(loop, path, std::move(accept)));
  return relay;
}

void LimitsRelay::SetMembers(const std::vector<Member>& members, const std::vector<std::string>& leaves, Phase phase) {
  Set(members, phase);
  leaves_ = leaves;
  for (const std::string& uid : leaves) {
    uid_of_.emplace(NodeNumber(uid), uid);
  }
}

void LimitsRelay::SetHubs(const std::vector<Member>& hubs) {
  Set(hubs, Phase::kLeaf);
}

void LimitsRelay::Set(const std::vector<Member>& members, Phase phase) {
  v1::LimitsNote note;
  v1::LimitsMembers* const all = note.mutable_members();
  all->set_joining(phase == Phase::kJoining || phase == Phase::kLeaf);
  all->set_leaf(phase == Phase::kLeaf);
  all->set_stepping_down(phase == Phase::kSteppingDown);
  all->set_live_nodes(census_.live_nodes);
  all->set_live_leaves(census_.live_leaves);
  uid_of_.clear();
  leaves_.clear();
  for (const Member& member : members) {
    const uint64_t number = NodeNumber(member.uid);
    uid_of_.emplace(number, member.uid);
    v1::LimitsMember* const to = all->add_members();
    to->set_node(number);
    to->set_state(ToProto(member.state));
    to->set_link(member.link);
  }
  members_ = note.SerializeAsString();
  TellMembers();
}

void LimitsRelay::TellMembers() {
  if (data_plane_ != nullptr && !members_.empty()) {
    (void)data_plane_->Send(members_);  // repeated each second
  }
}

void LimitsRelay::Deliver(std::string_view from_uid, const std::string& frame, bool claims) {
  if (data_plane_ == nullptr) {
    return;
  }
  v1::LimitsNote note;
  v1::LimitsEnvelope& envelope = claims ? *note.mutable_claims() : *note.mutable_envelope();
  envelope.set_node(NodeNumber(from_uid));
  envelope.set_frame(frame);
  (void)data_plane_->Send(note.SerializeAsString());
}

void LimitsRelay::OnPacket(std::string_view packet) {
  v1::LimitsNote note;
  if (!note.ParseFromArray(packet.data(), static_cast<int>(packet.size())) ||
      (!note.has_envelope() && !note.has_claims())) {
    log::Warn("invalid limits message from the data plane", {{"bytes", packet.size()}});
    return;
  }
  const bool claims = note.has_claims();
  v1::LimitsEnvelope& envelope = claims ? *note.mutable_claims() : *note.mutable_envelope();
  if (!claims && envelope.node() == 0) {
    for (const std::string& uid : std::vector(leaves_)) {
      callbacks_.send(uid, envelope.frame());
    }
  } else if (const auto to = uid_of_.find(envelope.node()); to != uid_of_.end()) {
    const std::string uid = to->second;  // sending may close a stream, which changes the members
    (claims ? callbacks_.send_claims : callbacks_.send)(uid, std::move(*envelope.mutable_frame()));
  }
}

void LimitsRelay::OnPacketsClosed() {
  loop_.Retire(std::move(data_plane_));
}

}  // namespace aurora::limits
