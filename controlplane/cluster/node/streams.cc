// ClusterImpl, what arrives from other nodes: each event of the streams and of gossip is passed to the parts.
#include <algorithm>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/members/frames.h"
#include "controlplane/cluster/members/peers.h"
#include "controlplane/cluster/node/impl.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::cluster {

streams::LinksCallbacks ClusterImpl::LinkCallbacks() {
  streams::LinksCallbacks callbacks;
  callbacks.hello = [this](v1::Hello& hello) {
    ToProto(roster_->self(), roster_->cluster_id(), &hello);
    hello.set_peer_addr(PeerAddr());
    hello.set_counts_limits(true);  // for 0.6.0
    hello.set_cluster_unused(parts_->yielding.unused());
    if (const std::optional<election::Term> term = failover_->durable_term()) {
      hello.set_election_term(*term);
    }
  };
  callbacks.secrets = [this] { return parts_->join_auth.Secrets(); };
  callbacks.admit = [this](const v1::Hello& hello, const joining::Introduction& introduction, bool outbound) {
    if (parts_->role.leaf() && !outbound && !parts_->role.MayAttachTo(hello.node_uid())) {
      return streams::Admission{streams::ByeReason::kNotLinked, self_.settings.node_id + " is a leaf", ""};
    }
    roster::Outbox out;
    const roster::PeerHello peer = parts_->join_auth.HelloOf(hello, introduction);
    const roster::Admission admission = roster_->OnHello(uv::Loop::Now(), WallMs(), peer, out);
    if (admission.reason == roster::Refuse::kForeignCluster) {
      parts_->yielding.OnForeignHello(peer, hello.cluster_unused());
      if (peer.dialled_node_id == self_.node_id && !roster_->cluster_id().empty()) {
        parts_->new_cluster.OnClaim(peer.node.node_id);
      }
    }
    parts_->roster_driver.Enqueue(std::move(out));
    return streams::Admission{static_cast<streams::ByeReason>(admission.reason), admission.message, admission.warning};
  };
  callbacks.up = [this](const streams::PeerState& peer) {
    ++stream_counts_.established;
    const std::string uid = peer.uid;
    const roster::PeerHello hello = parts_->join_auth.HelloOf(*peer.hello, peer.introduction);
    parts_->roster_driver.Step([&](Instant now, int64_t wall, auto& out) { roster_->OnLinkUp(now, wall, hello, out); });
    parts_->role.TellAttached();
    parts_->causes.OnLinkUp(hello.node);
    parts_->limits.TellLimits();
    parts_->keys.SendRing(uid);
    parts_->former.OnLinkUp(uid);
    parts_->join_auth.OnJoined(peer);
    parts_->gossip_watch.MeetInGossip(hello.node.node_id, hello.node.gossip_addr);
    parts_->roster_driver.TellSync();
    if (peer.hello->has_election_term() && !parts_->role.leaf() && !hello.node.leaf()) {
      failover_->OnPeerTerm(uid, peer.hello->epoch(), peer.hello->election_term());
    }
    sync_->ControlUp({uid, peer.node_id, peer.outbound ? peer.address : peer.hello->sync_addr(), peer.hello->epoch(),
                      peer.outbound, peer.introduction.session, hello.node.leaf()});
  };
  callbacks.frame = [this](const streams::PeerState& peer, const v1::ControlFrame& frame) {
    if (frame.has_heartbeat()) {
      ++stream_counts_.heartbeats_in;
      parts_->yielding.OnHeartbeat(frame.heartbeat());
      const roster::PeerHeartbeat heartbeat = FromProto(frame.heartbeat());
      parts_->roster_driver.Step(
          [&](Instant now, int64_t wall, auto& out) { roster_->OnHeartbeat(now, wall, peer.uid, heartbeat, out); });
      if (!parts_->role.MayDeferReview(peer)) {
        parts_->role.TellAttached();
        parts_->role.FollowLeader();
        parts_->limits.TellLimits();  // a data plane may have gone or come
        parts_->traffic.reach().Review();
      }
    } else if (frame.has_regions()) {
      parts_->traffic.regions().OnReport(peer, frame.regions());
    } else if (frame.has_former_members()) {
      parts_->former.OnList(frame.former_members());
    } else if (frame.has_gossip_key_change()) {
      parts_->keys.OnKeyChange(peer, frame.gossip_key_change());
    } else if (frame.has_members_key()) {
      parts_->join_auth.OnMembersKey(peer, frame.members_key());
    } else if (frame.has_election() && !parts_->role.leaf() && !IsLeafPeer(peer)) {
      failover_->OnFrame(peer.uid, frame.election());
    } else if (frame.has_stand_in_offer()) {
      parts_->traffic.stand_in().OnOffer(peer, frame.stand_in_offer());
    } else if (frame.has_failover_command()) {
      parts_->commands.OnCommand(peer, frame.failover_command());
    } else if (frame.has_failover_answer()) {
      parts_->commands.relay().OnAnswer(peer.uid, frame.failover_answer());
    } else if (frame.has_limits()) {
      parts_->limits.OnFrame(peer.uid, frame.limits());
    }
  };
  callbacks.down = [this](const streams::PeerState& peer, streams::ByeReason reason, std::string_view message) {
    log::Info("control stream down", {{"peer", peer.node_id}, {"why", streams::Name(reason)}, {"message", message}});
    has_lost_stream_ = true;
    sync_->ControlDown(peer.uid);
    parts_->traffic.regions().OnStreamEnd(peer.uid);
    parts_->commands.relay().OnDown(peer.uid);
    parts_->traffic.reach().Review();
    // otherwise this node is the one that leaves
    const bool leaving = reason == streams::ByeReason::kLeaving && !parts_->role.leaving();
    parts_->roster_driver.Step(
        [&](Instant now, int64_t wall, auto& out) { roster_->OnLinkClosed(now, wall, peer.uid, leaving, out); });
    parts_->role.TellAttached();
    if (leaving) {
      parts_->role.directory().OnLeft(uv::Loop::Now(), peer.node_id, peer.uid);
    }
    parts_->limits.TellLimits();
  };
  callbacks.refused = [this](const streams::Refusal& refusal) {
    ++stream_counts_.refusals;
    if (!refusal.by_peer) {
      return;  // the roster refused the peer itself and has reported it
    }
    if (refusal.reason == streams::ByeReason::kForeignCluster) {
      parts_->yielding.rivals().OnSeen(uv::Loop::Now(), {refusal.node_id});
    }
    const roster::Refusal told{static_cast<roster::Refuse>(refusal.reason), refusal.node_id, refusal.uid,
                               refusal.address, refusal.message};
    parts_->roster_driver.Step([&](Instant now, int64_t, auto& out) { roster_->OnRefused(now, told, out); });
  };
  return callbacks;
}

gossip::GossipCallbacks ClusterImpl::GossipCallbacks() {
  gossip::GossipCallbacks callbacks;
  callbacks.on_events = [this](std::span<const membership::Event> events) {
    parts_->gossip_watch.OnGossipEvents(events);
  };
  callbacks.on_refused = [this](const gossip::PeerRefused& refused) { parts_->gossip_watch.OnGossipRefused(refused); };
  callbacks.on_dropping_seeds = [this](const std::vector<std::string>& seeds) {
    parts_->gossip_watch.OnDroppingSeeds(seeds);
  };
  callbacks.on_notice = [this](const gossip::ReceivedNotice& notice) { parts_->notices.OnNotice(notice); };
  callbacks.on_persist = [this](uint32_t incarnation) {
    deps_.election->Submit([incarnation](identity::ElectionDb& db) { return db.SetIncarnation(incarnation); });
  };
  return callbacks;
}

std::unique_ptr<sync::PolicySync> ClusterImpl::MakeSync(std::shared_ptr<const streams::ControlTls> tls) {
  sync::PolicySyncDeps deps;
  deps.loop = deps_.loop;
  deps.mailbox = deps_.mailbox;
  deps.store = deps_.store;
  deps.page = deps_.page;
  deps.core.join_sync_timeout = self_.settings.join_sync_timeout;
  deps.core.admit_stale = self_.settings.stale_policy == config::StalePolicy::kServe;
  deps.max_staleness = self_.settings.max_staleness;
  deps.state_dir = deps_.config->storage.state_dir;
  deps.runtime_dir = deps_.config->storage.runtime_dir;
  deps.on_held_revocation = deps_.on_held_revocation;
  deps.off_loop = [this](std::function<void()> work) {
    deps_.election->Submit([work = std::move(work)](identity::ElectionDb&) {
      work();
      return absl::OkStatus();
    });
  };
  deps.links.node_id = self_.settings.node_id;
  deps.links.node_uid = deps_.node_uid;
  deps.links.seed = crypto::RandomU64();
  deps.links.tls = std::move(tls);
  deps.links.peers_max = kPeersMax;
  deps.on_stream = [this](const std::string& uid, bool up) { parts_->role.OnReplicateStream(uid, up); };
  deps.on_frame = [this](const std::string& uid, const v1::ReplicateFrame& frame) {
    if (frame.has_claims()) {
      parts_->limits.OnClaims(uid, frame.claims());
    } else if (frame.has_leaves()) {
      parts_->role.OnLeaves(uid, frame.leaves());
    }
  };
  deps.on_lag = [this](v1::PolicyLag lag) { parts_->traffic.reach().SetLag(lag); };
  deps.seed = crypto::RandomU64();
  deps.rolled_back = deps_.rolled_back;
  deps.may_serve = [this] {
    return (!self_.Exclusive() || parts_->role.leaf() || failover_->counts()) && deps_.may_serve();
  };
  deps.cluster_id = [this] { return roster_->cluster_id(); };
  return std::make_unique<sync::PolicySync>(std::move(deps));
}

}  // namespace aurora::cluster
