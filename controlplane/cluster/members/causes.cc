#include "controlplane/cluster/members/causes.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "controlplane/gossip/swim/meta.h"
#include "controlplane/gossip/wire/address.h"

namespace aurora::cluster {
namespace {

constexpr size_t kFindingsMax = 8;
constexpr size_t kFindingBytesMax = 1024;

}  // namespace

void Causes::Review(const roster::ClusterView& view) {
  const Instant now = uv::Loop::Now();
  certificates_.Review(view);
  ReviewClones(now);
  findings_.clear();
  if (!certificates_.own_fault().empty()) {
    findings_.push_back({faults::Code::kCertificateInvalid, certificates_.own_fault(), deps_.self.node_id});
  }
  if (!deps_.address.fault().empty()) {
    findings_.push_back({faults::Code::kWrongAddress, deps_.address.fault(), deps_.self.node_id});
  }
  faults::Append(faults::Code::kClonedDisk, clones_.Reasons(now), findings_);

  roster::Diagnosis diagnosis = deps_.yielding.Review(view);
  AddAbsentNodes(diagnosis);
  findings_.resize(std::min(findings_.size(), kFindingsMax));

  faults::Faults& reasons = diagnosis.reasons;
  if (std::string claimed = deps_.new_cluster.Reason(); !claimed.empty()) {
    reasons.push_back({faults::Code::kTwoClusters, std::move(claimed)});
  }
  reasons.insert(reasons.end(), findings_.begin(), findings_.end());
  AddFindingsOfPeers(now, reasons);

  // Peers send only texts. If this node has found the same, its own fault stays, which has the exact code.
  std::ranges::stable_sort(reasons, {}, &faults::Fault::text);
  reasons.erase(std::ranges::unique(reasons, {}, &faults::Fault::text).begin(), reasons.end());
  deps_.roster.SetDiagnosis(std::move(diagnosis));
}

// The first cause that explains a node's absence counts. A stranger also has a certificate that is not trusted, and a
// node with such a certificate also cannot be reached.
void Causes::AddAbsentNodes(roster::Diagnosis& diagnosis) {
  deps_.sightings.AddStrangersTo(diagnosis);
  certificates_.AddPeersTo(diagnosis);

  // A node that returns sends no notices to the hubs that have joined since, so they learn of it from this one.
  const auto first_unreachable = std::ssize(diagnosis.reasons);
  deps_.sightings.AddUnreachableTo(diagnosis);
  findings_.insert(findings_.end(), diagnosis.reasons.begin() + first_unreachable, diagnosis.reasons.end());
}

std::vector<std::string> Causes::Warnings() const {
  std::vector<std::string> warnings = deps_.yielding.warnings();
  if (std::string claimed = deps_.new_cluster.Warning(); !claimed.empty()) {
    warnings.push_back(std::move(claimed));
  }
  return warnings;
}

void Causes::ReviewClones(Instant now) {
  std::vector<roster::RunningNode> running;
  for (const hubs::Node& node : deps_.role.nodes()) {
    if (!node.suspect) {
      const bool is_self = &node == &deps_.role.nodes().front();
      running.push_back({node.uid, node.node_id, is_self ? deps_.roster.self().gossip_addr : node.gossip_addr});
    }
  }
  clones_.OnRunning(now, running);

  // Gossip keeps one entry for each name, so only a new exchange shows that the twin still runs.
  if (now < contact_twin_until_) {
    deps_.gossip.Contact(twin_address_);
  }
}

// A clone and its original take each other's streams, so the findings of a peer outlast its stream for a while.
void Causes::AddFindingsOfPeers(Instant now, faults::Faults& reasons) const {
  for (const streams::PeerState* peer : deps_.links.Peers()) {
    const bool is_recent = peer->up || now - peer->since < roster::kStreamGrace;
    if (!is_recent || peer->heartbeat == nullptr) {
      continue;
    }
    const int count = std::min(peer->heartbeat->findings_size(), static_cast<int>(kFindingsMax));
    for (int i = 0; i < count; ++i) {
      reasons.push_back({faults::Code::kNodeProblem, peer->heartbeat->findings(i).substr(0, kFindingBytesMax)});
    }
  }
}

void Causes::OnGossip(const membership::Event& event) {
  const std::optional<membership::NodeMeta> meta = membership::ParseMeta(event.meta);
  if (!meta.has_value() || deps_.roster.cluster_id().empty()) {
    return;
  }

  const Instant now = uv::Loop::Now();
  const std::string address = gossipwire::FormatAddress(event.address);
  const roster::NodeInfo& self = deps_.roster.self();
  if (event.kind == membership::Event::Kind::kForeign) {
    const std::string sync_addr = gossipwire::FormatAddress({event.address.ip, meta->sync_port});
    deps_.yielding.rivals().OnSeen(now, {event.node, meta->cluster_id, address, sync_addr});
  } else if (meta->uid == self.uid) {
    clones_.OnRunning(now, std::array{roster::RunningNode{self.uid, self.node_id, self.gossip_addr},
                                      roster::RunningNode{self.uid, event.node, address}});
    twin_address_ = event.address;
    contact_twin_until_ = now + roster::kCloneMemory;
  }
}

void Causes::OnLinkUp(const roster::NodeInfo& peer) {
  clones_.OnHello(uv::Loop::Now(), {peer.uid, peer.node_id, peer.gossip_addr}, peer.epoch);
  deps_.yielding.rivals().OnJoined(peer.node_id);
}

}  // namespace aurora::cluster
