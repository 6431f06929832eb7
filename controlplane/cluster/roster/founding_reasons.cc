// The texts of Founding::Waiting: what a fresh node is waiting for.
#include <algorithm>
#include <string>

#include "controlplane/cluster/roster/founding.h"

namespace aurora::roster {
namespace {

void Append(std::string& list, std::string_view item) {
  if (!list.empty()) {
    list += ", ";
  }
  list += item;
}

}  // namespace

std::string Founding::Waiting(Instant now) const {
  if (!fresh()) {
    return "";
  }
  if (persist_failed_) {
    return "bootstrap is blocked: election.db is not writable (disk full or read-only?)";
  }
  if (pending_.has_value()) {
    return "bootstrap is waiting for election.db";
  }
  if (durable_.proposal.has_value()) {
    return WaitingForFounders();
  }
  if (now < seen_at_ + config_.alone_after) {
    return "not in a cluster yet; found an existing member: " + seen_why_;
  }
  return config_.expect > 0 ? WaitingForPeers() : WaitingAlone(now);
}

std::string Founding::WaitingForFounders() const {
  const Proposal& mine = *durable_.proposal;
  std::string all, missing, renewed;
  for (const Founder& f : mine.founders) {
    Append(all, f.node_id);
    const auto peer = peers_.find(f.node_id);
    if (f.uid != config_.uid && peer != peers_.end() && peer->second.uid != f.uid) {
      Append(renewed, f.node_id);
    } else if (f.uid != config_.uid && f.uid != mine.founders.front().uid && !announced_.contains(f.uid)) {
      Append(missing, f.node_id);
    }
  }
  std::string text = "bootstrapping with " + all;
  if (!renewed.empty()) {
    text += ": " + renewed + " restarted with an empty disk; waiting until all are connected and " +
            mine.founders.front().node_id + " proposes again";
  } else {
    text += ": waiting until " + (missing.empty() ? mine.founders.front().node_id : missing) + " has agreed";
  }
  return text + ". If one of them never comes back, start a node with its node_id";
}

std::string Founding::WaitingForPeers() const {
  std::string seen, other, busy;
  for (const Founder& f : candidates_) {
    Append(seen, f.node_id);
  }
  for (const auto& [id, peer] : peers_) {
    if (peer.expect != config_.expect) {
      Append(other, id + " (" + std::to_string(peer.expect) + ")");
    } else if (peer.proposal.has_value()) {
      Append(busy, id);
    }
  }
  const std::string expect = std::to_string(config_.expect);
  std::string text = "not in a cluster yet; cluster.bootstrap_expect = " + expect + ": ";
  if (config_.expect > kFoundersMax) {
    return text + "more than " + std::to_string(kFoundersMax) + " nodes cannot form a cluster";
  }
  if (const Proposal* former = FormerLife()) {
    std::string away;
    for (const Founder& f : former->founders) {
      if (f.node_id != config_.node_id && !peers_.contains(f.node_id)) {
        Append(away, f.node_id);
      }
    }
    text +=
        "this node proposed a cluster before it lost its disk; waiting for " + (away.empty() ? "election.db" : away);
  } else if (!busy.empty()) {
    text += "waiting for the cluster that " + busy + " will bootstrap";
  } else if (candidates_.size() < config_.expect) {
    text += "waiting for " + std::to_string(config_.expect - candidates_.size()) + " more new nodes (found " + seen +
            ") or for an existing member";
  } else if (candidates_.front().uid != config_.uid) {
    text += "waiting for " + candidates_.front().node_id + " to propose the cluster";
  } else {
    text += "waiting until " + seen + " see each other";
  }
  if (!other.empty()) {
    text += "; bootstrap_expect differs on " + other + ": set the same value";
  }
  return text;
}

std::string Founding::WaitingAlone(Instant now) const {
  if (seed_.entry.empty()) {
    return "cluster.seed_nodes is empty: waiting for a member to connect; to bootstrap a cluster, set "
           "cluster.bootstrap_expect (1 for this node alone)";
  }
  if (AloneBlocked()) {
    return "not in a cluster yet; other new nodes set cluster.bootstrap_expect: set the same value here";
  }
  if (seed_.addresses == 0) {
    return "waiting for an existing member; the first seed " + seed_.entry + " does not resolve yet";
  }
  if (seed_.addresses > 1) {
    return "not in a cluster yet; the first seed " + seed_.entry + " has " + std::to_string(seed_.addresses) +
           " addresses, so no node can bootstrap: set cluster.bootstrap_expect to the initial node count on each node";
  }
  if (!seed_.mine) {
    return "waiting for an existing member; the first seed, " + seed_.entry + ", bootstraps the cluster";
  }
  const Duration left = AloneAt() - now;
  return "looking for an existing member; bootstrapping a cluster in " +
         std::to_string(std::max<int64_t>(0, (left.millis() + 999) / 1000)) + " s";
}

}  // namespace aurora::roster
