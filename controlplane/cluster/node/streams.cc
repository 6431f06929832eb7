// ClusterImpl, the peer streams: reports of the Control links for the roster, and the peers with which policy is
// exchanged.
#include <algorithm>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/frames.h"
#include "controlplane/cluster/node/impl.h"
#include "controlplane/policy/store/former_peers.h"
#include "controlplane/policy/store/writer.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::cluster {

streams::LinksCallbacks ClusterImpl::LinkCallbacks() {
  streams::LinksCallbacks callbacks;
  callbacks.hello = [this](v1::Hello& hello) {
    ToProto(roster_->self(), roster_->cluster_id(), &hello);
    hello.set_peer_addr(PeerAddr());
    hello.set_counts_limits(true);
    if (const std::optional<election::Term> term = failover_->durable_term()) {
      hello.set_election_term(*term);
    }
  };
  callbacks.secrets = [this] { return Secrets(); };
  callbacks.admit = [this](const v1::Hello& hello, const joining::Introduction& introduction, bool outbound) {
    if (leaf_ && !outbound && !MayAttachTo(hello.node_uid())) {
      return streams::Admission{streams::ByeReason::kNotLinked, settings_.node_id + " is a leaf", ""};
    }
    roster::Outbox out;
    const roster::Admission admission =
        roster_->OnHello(uv::Loop::Now(), WallMs(), HelloOf(hello, introduction), out);
    Enqueue(std::move(out));
    return streams::Admission{static_cast<streams::ByeReason>(admission.reason), admission.message, admission.warning};
  };
  callbacks.up = [this](const streams::PeerState& peer) {
    ++links_up_;
    const std::string uid = peer.uid;
    const roster::PeerHello hello = HelloOf(*peer.hello, peer.introduction);
    Step([&](Instant now, int64_t wall, auto& out) { roster_->OnLinkUp(now, wall, hello, out); });
    TellAttached();
    if (peer.hello->counts_limits()) {
      uncounted_.erase(uid);
    } else {
      uncounted_.insert(uid);
    }
    TellLimits();
    SendRing(uid);
    OnJoined(peer);
    MeetInGossip(hello.node.node_id, hello.node.gossip_addr);
    TellSync();
    if (peer.hello->has_election_term() && !leaf_ && !hello.node.leaf()) {
      failover_->OnPeerTerm(uid, peer.hello->epoch(), peer.hello->election_term());
    }
    sync_->ControlUp({uid, peer.node_id, peer.outbound ? peer.address : peer.hello->sync_addr(), peer.hello->epoch(),
                      peer.outbound, peer.introduction.session, hello.node.leaf()});
  };
  callbacks.frame = [this](const streams::PeerState& peer, const v1::ControlFrame& frame) {
    if (frame.has_heartbeat()) {
      ++heartbeats_in_;
      const roster::PeerHeartbeat heartbeat = FromProto(frame.heartbeat());
      Step([&](Instant now, int64_t wall, auto& out) { roster_->OnHeartbeat(now, wall, peer.uid, heartbeat, out); });
      TellAttached();
      FollowLeader();
      TellLimits();  // a data plane may have gone or come
    } else if (frame.has_gossip_key_change()) {
      OnKeyChange(peer, frame.gossip_key_change());
    } else if (frame.has_join_token()) {
      OnToken(peer, frame.join_token());
    } else if (frame.has_election() && !leaf_ && !IsLeafPeer(peer)) {
      failover_->OnFrame(peer.uid, frame.election());
    } else if (frame.has_failover_command()) {
      OnCommand(peer, frame.failover_command());
    } else if (frame.has_failover_answer()) {
      relay_.OnAnswer(peer.uid, frame.failover_answer());
    } else if (frame.has_limits() && limits_ != nullptr) {
      limits_->OnFrame(peer.uid, frame.limits());
    }
  };
  callbacks.down = [this](const streams::PeerState& peer, streams::ByeReason reason, std::string_view message) {
    log::Info("control stream down", {{"peer", peer.node_id}, {"why", streams::Name(reason)}, {"message", message}});
    ++links_down_;
    sync_->ControlDown(peer.uid);
    relay_.OnDown(peer.uid);
    // otherwise this node is the one that leaves
    const bool leaving = reason == streams::ByeReason::kLeaving && !leaving_;
    Step([&](Instant now, int64_t wall, auto& out) { roster_->OnLinkClosed(now, wall, peer.uid, leaving, out); });
    TellAttached();
    if (leaving) {
      directory_.OnLeft(uv::Loop::Now(), peer.node_id, peer.uid);
    }
    TellLimits();
  };
  callbacks.refused = [this](const streams::Refusal& refusal) {
    ++refusals_;
    if (!refusal.by_peer) {
      return;  // the roster refused the peer itself and has reported it
    }
    const roster::Refusal told{static_cast<roster::Refuse>(refusal.reason), refusal.node_id, refusal.uid,
                               refusal.address, refusal.message};
    Step([&](Instant now, int64_t, auto& out) { roster_->OnRefused(now, told, out); });
  };
  return callbacks;
}

std::unique_ptr<sync::PolicySync> ClusterImpl::MakeSync(std::shared_ptr<const streams::ControlTls> tls) {
  sync::PolicySyncDeps deps;
  deps.loop = deps_.loop;
  deps.mailbox = deps_.mailbox;
  deps.store = deps_.store;
  deps.page = deps_.page;
  deps.core.join_sync_timeout = settings_.join_sync_timeout;
  deps.core.admit_stale = settings_.stale_policy == config::StalePolicy::kServe;
  deps.max_staleness = settings_.max_staleness;
  deps.links.node_id = settings_.node_id;
  deps.links.node_uid = deps_.node_uid;
  deps.links.seed = crypto::RandomU64();
  deps.links.tls = std::move(tls);
  deps.links.peers_max = kPeersMax;
  deps.on_stream = [this](const std::string& uid, bool up) { OnReplicateStream(uid, up); };
  deps.on_frame = [this](const std::string& uid, const v1::ReplicateFrame& frame) { OnReplicateFrame(uid, frame); };
  deps.seed = crypto::RandomU64();
  deps.rolled_back = deps_.rolled_back;
  deps.may_serve = [this] { return !Exclusive() || leaf_ || failover_->counts(); };
  deps.cluster_id = [this] { return roster_ == nullptr ? deps_.cluster_id : roster_->cluster_id(); };
  return std::make_unique<sync::PolicySync>(std::move(deps));
}

// Updates the content of our heartbeats. Links sends a change at once.
void ClusterImpl::TellLocal() {
  roster::LocalState local = deps_.local();
  local.gossip_keys = ring_.Fingerprints();
  if (std::string problem = sync_->Problem(); !problem.empty()) {
    local.problem = std::move(problem);  // it is the most urgent one
  }
  local.lag_ms = sync_->Lag().millis();
  local.drained = failover_->drained();
  Step([&](Instant now, int64_t wall, auto& out) { roster_->SetLocal(now, wall, std::move(local), out); });
}

void ClusterImpl::TellSync() {
  if (roster_->cluster_id().empty() || changing_role_) {
    return;  // the members belong to another cluster, or to none yet
  }
  const roster::ClusterView view = roster_->View(uv::Loop::Now());
  TellFailover(view);
  std::vector<replication::Member> members;
  std::vector<std::string> removed;
  for (const roster::NodeView& node : view.nodes) {
    if (node.accepted && node.status != roster::Status::kLeft) {
      members.push_back({node.uid, node.node_id});
    } else if (node.accepted) {
      removed.push_back(node.uid);
    }
  }
  for (const roster::RemovedNode& node : roster_->Heartbeat().removed) {
    removed.push_back(node.uid);
  }
  // Other hubs may name a hub that has stepped down for a little longer.
  for (const roster::LeafView& leaf : view.leaves) {
    removed.push_back(leaf.node.uid);
  }
  sync_->SetMembers(std::move(members), std::move(removed));
}

void ClusterImpl::ForgetFormerPeers() {
  if (std::exchange(links_down_, 0) == 0) {
    return;
  }
  const std::vector<std::string> linked = LinkedUids();
  std::set<std::string> uids(linked.begin(), linked.end());
  for (const roster::NodeView& node : roster_->View(uv::Loop::Now()).nodes) {
    uids.insert(node.uid);
  }
  for (const auto& [node_id, entry] : directory_.entries()) {
    if (entry.IsMember()) {
      uids.insert(entry.leaf.uid);
    }
  }
  deps_.store->Background(
      [uids = std::move(uids)](store::Writer& writer, uint64_t) { return store::ForgetFormerPeers(writer.db(), uids); },
      {});
}

}  // namespace aurora::cluster
