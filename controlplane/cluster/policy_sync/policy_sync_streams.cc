// What PolicySync does with the frames of the Replicate streams: most belong to the replication core, some to
// `sync verify` and to questions between nodes.
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/policy_sync/policy_sync.h"
#include "controlplane/cluster/policy_sync/replicate_codec.h"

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
    hello.set_answers_questions(true);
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
    questions_.OnUp(uid, proto.answers_questions());
    absences_.OnBack(std::string(uid));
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
    absl::StatusOr<std::optional<replication::Frame>> frame = sync::DecodeFrame(proto);
    if (!frame.ok()) {
      const std::string peer(uid);
      links_.Close(peer, streams::ByeReason::kBadFrame, std::string(frame.status().message()));
      return;
    }
    if (frame->has_value()) {  // an empty result is a frame kind of a later version
      Step([&](Instant now, auto& out) { core_->Receive(now, uid, **std::move(frame), out); });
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
