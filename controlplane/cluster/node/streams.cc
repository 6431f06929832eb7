// ClusterImpl, the peer streams: reports of the Control links for the roster, and the peers with which policy is
// exchanged.
#include <algorithm>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/frames.h"
#include "controlplane/cluster/node/impl.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/policy/store/former_peers.h"
#include "controlplane/policy/store/writer.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::cluster {

streams::LinksCallbacks ClusterImpl::LinkCallbacks() {
  streams::LinksCallbacks callbacks;
  callbacks.hello = [this](v1::Hello& hello) {
    ToProto(node_.roster->self(), node_.roster->cluster_id(), &hello);
    hello.set_peer_addr(PeerAddr());
    hello.set_counts_limits(true);
    hello.set_cluster_unused(yielding_.unused());
    if (const std::optional<election::Term> term = node_.failover->durable_term()) {
      hello.set_election_term(*term);
    }
  };
  callbacks.secrets = [this] { return join_auth_.Secrets(); };
  callbacks.admit = [this](const v1::Hello& hello, const joining::Introduction& introduction, bool outbound) {
    if (role_.leaf() && !outbound && !role_.MayAttachTo(hello.node_uid())) {
      return streams::Admission{streams::ByeReason::kNotLinked, node_.settings.node_id + " is a leaf", ""};
    }
    roster::Outbox out;
    const roster::PeerHello peer = join_auth_.HelloOf(hello, introduction);
    const roster::Admission admission = node_.roster->OnHello(uv::Loop::Now(), WallMs(), peer, out);
    if (admission.reason == roster::Refuse::kForeignCluster) {
      yielding_.OnForeignHello(peer, hello.cluster_unused());
    }
    roster_driver_.Enqueue(std::move(out));
    return streams::Admission{static_cast<streams::ByeReason>(admission.reason), admission.message, admission.warning};
  };
  callbacks.up = [this](const streams::PeerState& peer) {
    ++links_up_;
    const std::string uid = peer.uid;
    const roster::PeerHello hello = join_auth_.HelloOf(*peer.hello, peer.introduction);
    roster_driver_.Step([&](Instant now, int64_t wall, auto& out) { node_.roster->OnLinkUp(now, wall, hello, out); });
    role_.TellAttached();
    causes_.OnLinkUp(hello.node);
    limits_.SetCounted(uid, peer.hello->counts_limits());
    limits_.TellLimits();
    keys_.SendRing(uid);
    join_auth_.OnJoined(peer);
    gossip_watch_.MeetInGossip(hello.node.node_id, hello.node.gossip_addr);
    roster_driver_.TellSync();
    if (peer.hello->has_election_term() && !role_.leaf() && !hello.node.leaf()) {
      node_.failover->OnPeerTerm(uid, peer.hello->epoch(), peer.hello->election_term());
    }
    node_.sync->ControlUp({uid, peer.node_id, peer.outbound ? peer.address : peer.hello->sync_addr(),
                           peer.hello->epoch(), peer.outbound, peer.introduction.session, hello.node.leaf()});
  };
  callbacks.frame = [this](const streams::PeerState& peer, const v1::ControlFrame& frame) {
    if (frame.has_heartbeat()) {
      ++heartbeats_in_;
      yielding_.OnHeartbeat(frame.heartbeat());
      const roster::PeerHeartbeat heartbeat = FromProto(frame.heartbeat());
      roster_driver_.Step([&](Instant now, int64_t wall, auto& out) {
        node_.roster->OnHeartbeat(now, wall, peer.uid, heartbeat, out);
      });
      role_.TellAttached();
      role_.FollowLeader();
      limits_.TellLimits();  // a data plane may have gone or come
      reach_.Review();
    } else if (frame.has_regions()) {
      regions_.OnReport(peer, frame.regions());
    } else if (frame.has_gossip_key_change()) {
      keys_.OnKeyChange(peer, frame.gossip_key_change());
    } else if (frame.has_join_token()) {
      join_auth_.OnToken(peer, frame.join_token());
    } else if (frame.has_election() && !role_.leaf() && !IsLeafPeer(peer)) {
      node_.failover->OnFrame(peer.uid, frame.election());
    } else if (frame.has_stand_in_offer()) {
      stand_in_.OnOffer(peer, frame.stand_in_offer());
    } else if (frame.has_failover_command()) {
      commands_.OnCommand(peer, frame.failover_command());
    } else if (frame.has_failover_answer()) {
      commands_.relay().OnAnswer(peer.uid, frame.failover_answer());
    } else if (frame.has_limits()) {
      limits_.OnFrame(peer.uid, frame.limits());
    }
  };
  callbacks.down = [this](const streams::PeerState& peer, streams::ByeReason reason, std::string_view message) {
    log::Info("control stream down", {{"peer", peer.node_id}, {"why", streams::Name(reason)}, {"message", message}});
    ++links_down_;
    node_.sync->ControlDown(peer.uid);
    regions_.OnStreamEnd(peer.uid);
    commands_.relay().OnDown(peer.uid);
    reach_.Review();
    // otherwise this node is the one that leaves
    const bool leaving = reason == streams::ByeReason::kLeaving && !node_.leaving;
    roster_driver_.Step(
        [&](Instant now, int64_t wall, auto& out) { node_.roster->OnLinkClosed(now, wall, peer.uid, leaving, out); });
    role_.TellAttached();
    if (leaving) {
      role_.directory().OnLeft(uv::Loop::Now(), peer.node_id, peer.uid);
    }
    limits_.TellLimits();
  };
  callbacks.refused = [this](const streams::Refusal& refusal) {
    ++refusals_;
    if (!refusal.by_peer) {
      return;  // the roster refused the peer itself and has reported it
    }
    if (refusal.reason == streams::ByeReason::kForeignCluster) {
      yielding_.rivals().OnSeen(uv::Loop::Now(), {refusal.node_id});
    }
    const roster::Refusal told{static_cast<roster::Refuse>(refusal.reason), refusal.node_id, refusal.uid,
                               refusal.address, refusal.message};
    roster_driver_.Step([&](Instant now, int64_t, auto& out) { node_.roster->OnRefused(now, told, out); });
  };
  return callbacks;
}

std::unique_ptr<sync::PolicySync> ClusterImpl::MakeSync(std::shared_ptr<const streams::ControlTls> tls) {
  sync::PolicySyncDeps deps;
  deps.loop = node_.deps.loop;
  deps.mailbox = node_.deps.mailbox;
  deps.store = node_.deps.store;
  deps.page = node_.deps.page;
  deps.core.join_sync_timeout = node_.settings.join_sync_timeout;
  deps.core.admit_stale = node_.settings.stale_policy == config::StalePolicy::kServe;
  deps.max_staleness = node_.settings.max_staleness;
  deps.state_dir = node_.deps.config->storage.state_dir;
  deps.runtime_dir = node_.deps.config->storage.runtime_dir;
  deps.on_held_revocation = node_.deps.on_held_revocation;
  deps.off_loop = [this](std::function<void()> work) {
    node_.deps.election->Submit([work = std::move(work)](identity::ElectionDb&) {
      work();
      return absl::OkStatus();
    });
  };
  deps.links.node_id = node_.settings.node_id;
  deps.links.node_uid = node_.deps.node_uid;
  deps.links.seed = crypto::RandomU64();
  deps.links.tls = std::move(tls);
  deps.links.peers_max = kPeersMax;
  deps.on_stream = [this](const std::string& uid, bool up) { role_.OnReplicateStream(uid, up); };
  deps.on_frame = [this](const std::string& uid, const v1::ReplicateFrame& frame) {
    if (frame.has_claims()) {
      limits_.OnClaims(uid, frame.claims());
    } else if (frame.has_leaves()) {
      role_.OnLeaves(uid, frame.leaves());
    }
  };
  deps.seed = crypto::RandomU64();
  deps.rolled_back = node_.deps.rolled_back;
  deps.may_serve = [this] {
    return (!node_.Exclusive() || role_.leaf() || node_.failover->counts()) && node_.deps.may_serve();
  };
  deps.cluster_id = [this] { return node_.roster == nullptr ? node_.deps.cluster_id : node_.roster->cluster_id(); };
  return std::make_unique<sync::PolicySync>(std::move(deps));
}

void ClusterImpl::ForgetFormerPeers() {
  if (std::exchange(links_down_, 0) == 0) {
    return;
  }
  const std::vector<std::string> linked = node_.LinkedUids();
  std::set<std::string> uids(linked.begin(), linked.end());
  for (const roster::NodeView& node : node_.roster->View(uv::Loop::Now()).nodes) {
    uids.insert(node.uid);
  }
  for (const auto& [node_id, entry] : role_.directory().entries()) {
    if (entry.IsMember()) {
      uids.insert(entry.leaf.uid);
    }
  }
  node_.deps.store->Background(
      [uids = std::move(uids)](store::Writer& writer, uint64_t) { return store::ForgetFormerPeers(writer.db(), uids); },
      {});
}

}  // namespace aurora::cluster
