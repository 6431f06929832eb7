// What PolicySync does with the frames of the Replicate streams: most belong to the replication core, some to
// `sync verify` and to questions between nodes.
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/policy_sync/policy_sync.h"
#include "controlplane/cluster/policy_sync/replicate_codec.h"
#include "controlplane/cluster/policy_sync/revocation_holder.h"

namespace aurora::sync {

void PolicySync::ControlUp(const sync::ReplicatePeer& peer) {
  if (peer.leaf != leaves_.contains(peer.uid)) {
    ControlDown(peer.uid);  // a stream belongs to one role of the peer
  }
  if (peer.leaf) {
    leaves_.insert(peer.uid);
  }
  links_.PeerUp(peer);
}

void PolicySync::ControlDown(std::string_view uid) {
  leaves_.erase(std::string(uid));
  links_.PeerDown(uid);
}

void PolicySync::Send(const std::string& uid, v1::ReplicateFrame frame) {
  if (links_.Send(uid, std::move(frame)) == streams::Sent::kFull) {
    links_.Close(uid, streams::ByeReason::kSlow, "its send queue is full");
  }
}

sync::ReplicateCallbacks PolicySync::Hooks() {
  sync::ReplicateCallbacks hooks;
  hooks.hello = [this](v1::ReplicateHello& hello) {
    hello.set_answers_questions(true);  // for 0.6.0
    if (core_ != nullptr) {
      sync::EncodeHello(core_->MakeHello(), hello);
    } else {
      hello.clear_cluster_id();  // without a cluster id no stream comes up
    }
  };
  hooks.up = [this](std::string_view uid, const v1::ReplicateHello& proto) {
    absl::StatusOr<replication::Hello> hello = sync::DecodeHello(proto);
    if (!hello.ok()) {
      links_.Close(std::string(uid), streams::ByeReason::kBadFrame, std::string(hello.status().message()));
      return;
    }
    hello->leaf = leaves_.contains(uid);
    absences_.OnBack(std::string(uid));
    if (holder_ != nullptr) {
      holder_->OnStreamUp(std::string(uid));
    }
    deps_.on_stream(std::string(uid), true);
    Step([&](Instant now, auto& out) { core_->PeerUp(now, *std::move(hello), out); });
  };
  hooks.frame = [this](std::string_view uid, v1::ReplicateFrame& proto) {
    if (verify_.OnFrame(uid, proto) || questions_.OnFrame(uid, proto)) {
      return;
    }
    if (proto.has_leaves() || proto.has_claims()) {
      deps_.on_frame(std::string(uid), proto);
      return;
    }
    if (holder_ != nullptr && proto.has_revocations()) {
      holder_->OnFrame(std::string(uid), proto.revocations());
      return;
    }
    absl::StatusOr<std::optional<replication::Frame>> frame = sync::DecodeFrame(proto);
    if (!frame.ok()) {
      const std::string peer(uid);
      links_.Close(peer, streams::ByeReason::kBadFrame, std::string(frame.status().message()));
      return;
    }
    if (frame->has_value()) {  // an empty result is a frame kind of a later version
      Step([&](Instant now, auto& out) {
        holder_->Observe(**frame);
        core_->Receive(now, uid, **std::move(frame), out);
      });
    }
  };
  hooks.down = [this](std::string_view uid, streams::ByeReason, std::string_view) {
    verify_.OnDown(uid);
    questions_.OnDown(uid);
    Step([&](Instant now, auto& out) { core_->PeerDown(now, uid, out); });
    deps_.on_stream(std::string(uid), false);
  };
  hooks.writable = [this](std::string_view uid) {
    Step([&](Instant now, auto& out) { core_->Writable(now, uid, out); });
  };
  return hooks;
}

void PolicySync::StartHolder() {
  RevocationHolder::Deps deps;
  deps.store = deps_.store;
  deps.page = deps_.page;
  deps.core = core_.get();
  deps.runtime_dir = deps_.runtime_dir;
  deps.stall = &gate_.stall();
  deps.later = later_;
  deps.on_held = deps_.on_held_revocation;
  deps.send = [this](const std::string& uid, std::string encoded) {
    v1::ReplicateFrame frame;
    frame.set_revocations(std::move(encoded));
    return links_.Send(uid, std::move(frame)) == streams::Sent::kQueued;
  };
  deps.on_parked = [this](replication::Parked parked) {
    Step([&](Instant now, auto& out) { core_->OnParked(now, std::move(parked), out); });
  };
  holder_ = std::make_unique<RevocationHolder>(*deps_.loop, std::move(deps));
}

SyncVerify::Deps PolicySync::ForVerify() {
  SyncVerify::Deps deps;
  deps.store = deps_.store;
  deps.node_id = deps_.links.node_id;
  deps.now = [] { return uv::Loop::Now(); };
  deps.later = later_;
  deps.send = [this](std::string_view uid, v1::ReplicateFrame&& frame) {
    return links_.Send(uid, std::move(frame)) == streams::Sent::kQueued;
  };
  deps.compare = [this](std::string_view uid) { Step([&](Instant now, auto& out) { core_->Compare(now, uid, out); }); };
  deps.others = [this] {
    std::vector<SyncVerify::Other> out;
    if (core_ != nullptr) {
      for (replication::Member& member : core_->Members()) {
        if (member.uid != deps_.links.node_uid) {
          const bool up = links_.up(member.uid);
          out.push_back({std::move(member.uid), std::move(member.node_id), up});
        }
      }
    }
    return out;
  };
  return deps;
}

PeerQuestions::Deps PolicySync::ForQuestions() {
  SyncVerify::Deps same = ForVerify();
  return {std::move(same.now), std::move(same.later), std::move(same.send), std::move(same.others)};
}

}  // namespace aurora::sync
