// ClusterImpl, answers to the admin API, made on the control loop.
#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include "controlplane/cluster/node/impl.h"
#include "controlplane/cluster/node_db/election_thread.h"

namespace aurora::cluster {
namespace {

constexpr Duration kHubShowsWithin = Duration::Seconds(2);

// The cluster as the hub sees it, under the name of the leaf.
v1::GetClusterStatusResponse LeafStatus(const v1::GetClusterStatusResponse& own, v1::GetClusterStatusResponse of_hub) {
  of_hub.set_node_id(own.node_id());
  of_hub.set_node_name(own.node_name());
  of_hub.set_region(own.region());
  of_hub.set_zone(own.zone());
  of_hub.set_role(own.role());
  of_hub.set_converged(of_hub.converged() && own.converged());
  return of_hub;
}

}  // namespace

v1::GetClusterStatusResponse ClusterImpl::OwnStatus() const {
  const roster::ClusterView view = ViewWithLeaves();
  const roster::NodeInfo& self = roster_->self();
  v1::GetClusterStatusResponse out;
  out.set_enabled(true);
  out.set_cluster_id(view.cluster_id);
  out.set_node_id(self.node_id);
  out.set_node_name(self.node_name);
  out.set_region(self.region);
  out.set_zone(self.zone);
  out.set_failover_mode(self.failover_mode);
  out.set_node_count(view.node_count);
  out.set_healthy_count(view.healthy_count);
  for (const std::string& reason : view.reasons) {
    out.add_reasons(reason);
  }
  // Such a seed is why a fresh node waits. A member works without it.
  for (const std::string& trouble : seed_troubles_) {
    *(view.cluster_id.empty() ? out.add_reasons() : out.add_warnings()) = trouble;
  }
  AddFailoverTo(&out);
  for (std::string& warning : JoinWarnings()) {
    out.add_warnings(std::move(warning));
  }
  out.set_converged(sync_->Converged());
  out.set_max_lag_ms(std::max(view.max_lag_ms, sync_->Lag().millis()));
  return out;
}

v1::ListNodesResponse ClusterImpl::OwnNodes() const {
  v1::ListNodesResponse out;
  const failover::FailoverView leads = failover_->View();
  for (const roster::NodeView& node : ViewWithLeaves().nodes) {
    v1::ClusterNode* to = out.add_nodes();
    to->set_node_id(node.node_id);
    to->set_node_name(node.node_name);
    to->set_region(node.region);
    to->set_zone(node.zone);
    to->set_status(std::string(roster::Name(node.status)));
    to->set_role(node.role);
    to->set_data_plane(node.data_plane);
    to->set_drained(node.drained);
    to->set_advertise_url(node.advertise_url);
    to->set_gossip_addr(node.gossip_addr);
    to->set_sync_addr(node.sync_addr);
    if (node.last_heartbeat_ms > 0) {
      to->mutable_last_heartbeat()->set_seconds(node.last_heartbeat_ms / 1000);
      to->mutable_last_heartbeat()->set_nanos(static_cast<int32_t>(node.last_heartbeat_ms % 1000) * 1'000'000);
    }
    to->set_lag_ms(node.lag_ms);
    to->set_version(node.version);
    AddFailoverTo(node, leads, to);
  }
  return out;
}

// A leaf knows only its own hubs, so it asks one. Without a response it shows what it knows.
void ClusterImpl::Status(ClusterReply<v1::GetClusterStatusResponse> reply) {
  OnLoopLater(std::move(reply), [this](auto shared) {
    if (!leaf_) {
      (*shared)(OwnStatus());
      return;
    }
    AskOwnHub(std::string(kStatusQuestion), "", kHubShowsWithin, [this, shared](const auto& bytes) {
      v1::GetClusterStatusResponse of_hub;
      (*shared)(bytes.ok() && of_hub.ParseFromString(*bytes) ? LeafStatus(OwnStatus(), of_hub) : OwnStatus());
    });
  });
}

void ClusterImpl::Nodes(ClusterReply<v1::ListNodesResponse> reply) {
  OnLoopLater(std::move(reply), [this](auto shared) {
    if (!leaf_) {
      (*shared)(OwnNodes());
      return;
    }
    AskOwnHub(std::string(kNodesQuestion), "", kHubShowsWithin, [this, shared](const auto& bytes) {
      v1::ListNodesResponse of_hub;
      (*shared)(bytes.ok() && of_hub.ParseFromString(*bytes) ? of_hub : OwnNodes());
    });
  });
}

void ClusterImpl::LiveNodes(ClusterReply<std::vector<std::string>> reply) {
  OnLoop(std::move(reply), [this]() -> absl::StatusOr<std::vector<std::string>> {
    std::vector<std::string> live = leaf_ ? RoutedNodes(Group::kAll, "") : std::vector<std::string>();
    const v1::ListNodesResponse own = OwnNodes();
    for (const v1::ClusterNode& node : own.nodes()) {
      if ((node.status() == "alive" || node.status() == "suspect") && node.role() != "guest" &&
          node.role() != "witness") {
        live.push_back(node.node_id());
      }
    }
    return live;
  });
}

void ClusterImpl::SyncStatus(ClusterReply<v1::GetSyncStatusResponse> reply) {
  OnLoop(std::move(reply), [this]() -> absl::StatusOr<v1::GetSyncStatusResponse> {
    v1::GetSyncStatusResponse out;
    out.set_enabled(true);
    const replication::Replicator* core = sync_->core();
    if (core == nullptr) {
      return Unavailable("the store is not open yet; see `status` for the reason");
    }
    const auto number = [](auto n) { return static_cast<int64_t>(n); };
    out.set_caught_up(core->caught_up());
    out.set_admission(std::string(sync::NameOf(core->admission())));
    out.set_converged(sync_->Converged());
    out.set_max_lag_ms(sync_->Lag().millis());
    out.set_head(number(core->head()));
    out.set_epoch(std::to_string(deps_.epoch));
    const replication::Counters& counters = core->counters();
    out.set_rows_in(number(counters.rows_in));
    out.set_rows_out(number(counters.rows_out));
    out.set_conflicts(number(counters.conflicts));
    out.set_full_syncs(number(counters.full_syncs));
    out.set_digest_rounds(number(counters.digest_rounds));
    out.set_digest_differences(number(counters.digest_differences));
    std::map<std::string, std::string> trouble;
    for (const sync::ReplicateState& link : sync_->links().Peers()) {
      trouble[link.uid] = link.up ? "" : link.trouble;
    }
    constexpr auto kBulk = replication::Lane::kBulk;
    std::vector<replication::PeerStatus> members = core->Peers(uv::Loop::Now());
    std::sort(members.begin(), members.end(),
              [](const auto& a, const auto& b) { return a.member.node_id < b.member.node_id; });
    for (const replication::PeerStatus& peer : members) {
      v1::SyncPeer* to = out.add_peers();
      to->set_node_id(peer.member.node_id);
      to->set_node_uid(peer.member.uid);
      to->set_streaming(peer.streaming);
      to->set_caught_up(peer.caught_up);
      to->set_serving(peer.serving);
      to->set_synced(peer.synced);
      to->set_lag_ms(peer.lag.millis());
      to->set_lag_entries(number(peer.lag_entries));
      to->set_behind_entries(number(peer.behind_entries));
      to->set_head(number(peer.head));
      to->set_cursor(number(peer.cursor[kBulk]));
      to->set_acked(number(peer.acked[kBulk]));
      to->set_enforced(peer.enforced[kBulk]);
      to->set_parked(number(peer.parked));
      const streams::Traffic traffic = sync_->links().TrafficOf(peer.member.uid);
      to->set_bytes_in(number(traffic.bytes_in));
      to->set_bytes_out(number(traffic.bytes_out));
      to->set_trouble(trouble[peer.member.uid]);
      to->set_error(to->trouble());
    }
    return out;
  });
}

void ClusterImpl::VerifySync(bool repair, Duration timeout, ClusterReply<v1::VerifySyncResponse> reply) {
  OnLoopLater(std::move(reply), [this, repair, timeout](auto shared) {
    sync_->Verify(repair, timeout, [shared](absl::StatusOr<v1::VerifySyncResponse> response) {
      (*shared)(std::move(response));
    });
  });
}

// Writes run in order, so this one ends after those of the change. It repeats them to learn whether they succeed.
void ClusterImpl::AfterStored(std::function<void(const absl::Status&)> done) {
  const auto write = [ring = RingWrite(), tokens = TokensWrite()](identity::ElectionDb& db) {
    AURORA_RETURN_IF_ERROR(ring(db));
    return tokens(db);
  };
  deps_.election->Submit(write, [mailbox = deps_.mailbox, done = std::move(done)](absl::Status status) {
    if (!status.ok()) {
      status = Unavailable("the change is in effect, but this node could not store it and loses it at a restart: " +
                           std::string(status.message()));
    }
    if (!mailbox->Post([done, status] { done(status); })) {
      done(status);
    }
  });
}

void ClusterImpl::Remove(const std::string& actor, const std::string& node_id,
                         ClusterReply<v1::RemoveNodeResponse> reply) {
  ChangeOnLoop(std::move(reply), [this, actor, node_id]() -> absl::StatusOr<v1::RemoveNodeResponse> {
    roster::RemoveResult result = roster::RemoveResult::kUnknown;
    Step([&](Instant now, int64_t wall, auto& out) { result = roster_->Remove(now, wall, node_id, out); });
    if (const hubs::Directory::Entry* leaf = directory_.Find(node_id); leaf != nullptr) {
      result = leaf->IsMember() ? roster::RemoveResult::kStillHere : roster::RemoveResult::kRemoved;
      if (!leaf->IsMember()) {
        directory_.Forget(node_id);
      }
    }
    switch (result) {
      case roster::RemoveResult::kRemoved:
        Tell(false, "node_remove_asked", "node " + node_id + " removed by " + actor);
        return v1::RemoveNodeResponse();
      case roster::RemoveResult::kUnknown:
        return NotFound("node \"" + node_id + "\" not found; `nodes list` shows the members");
      case roster::RemoveResult::kIsSelf:
        return FailedPrecondition("node \"" + node_id + "\" is this node: stop it and run the command on another node");
      case roster::RemoveResult::kStillHere:
        break;
    }
    return FailedPrecondition("node \"" + node_id +
                              "\" is alive: stop it first; only a node that has failed or left can be removed");
  });
}

void ClusterImpl::Keys(ClusterReply<v1::ListGossipKeysResponse> reply) {
  OnLoop(std::move(reply), [this]() -> absl::StatusOr<v1::ListGossipKeysResponse> {
    v1::ListGossipKeysResponse out;
    for (const std::string& fingerprint : ring_.Fingerprints()) {
      *out.add_keys() = KeyInfo(fingerprint);
    }
    return out;
  });
}

void ClusterImpl::InstallKey(const std::string& actor, const std::string& key_base64,
                             ClusterReply<v1::InstallGossipKeyResponse> reply) {
  ChangeOnLoop(std::move(reply), [this, actor, key_base64]() -> absl::StatusOr<v1::InstallGossipKeyResponse> {
    AURORA_ASSIGN_OR_RETURN(const RingChange change, ring_.Install(key_base64, WallMs(), deps_.node_uid));
    ChangeRing(change, actor);
    v1::InstallGossipKeyResponse out;
    *out.mutable_key() = KeyInfo(change.fingerprint);
    return out;
  });
}

void ClusterImpl::UseKey(const std::string& actor, const std::string& fingerprint,
                         ClusterReply<v1::UseGossipKeyResponse> reply) {
  ChangeOnLoop(std::move(reply), [this, actor, fingerprint]() -> absl::StatusOr<v1::UseGossipKeyResponse> {
    AURORA_ASSIGN_OR_RETURN(const RingChange change, ring_.Use(fingerprint, WallMs(), deps_.node_uid));
    const v1::GossipKeyInfo before = KeyInfo(fingerprint);
    if (before.missing_on_size() > 0) {
      return FailedPrecondition("fingerprint: key " + fingerprint + " is not on every member yet (missing on " +
                                before.missing_on(0) + "); they could not decrypt this node's gossip");
    }
    ChangeRing(change, actor);
    v1::UseGossipKeyResponse out;
    *out.mutable_key() = KeyInfo(fingerprint);
    return out;
  });
}

void ClusterImpl::RemoveKey(const std::string& actor, const std::string& fingerprint,
                            ClusterReply<v1::RemoveGossipKeyResponse> reply) {
  ChangeOnLoop(std::move(reply), [this, actor, fingerprint]() -> absl::StatusOr<v1::RemoveGossipKeyResponse> {
    AURORA_ASSIGN_OR_RETURN(const RingChange change, ring_.Remove(fingerprint, WallMs(), deps_.node_uid));
    for (const roster::NodeView& node : ViewWithLeaves().nodes) {
      if (!node.self && !node.gossip_keys.empty() && node.gossip_keys.front() == fingerprint &&
          node.status == roster::Status::kAlive) {
        return FailedPrecondition("fingerprint: node " + node.node_id + " still encrypts with key " + fingerprint +
                                  "; `keyring use` another one first");
      }
    }
    ChangeRing(change, actor);
    return v1::RemoveGossipKeyResponse();
  });
}

}  // namespace aurora::cluster
