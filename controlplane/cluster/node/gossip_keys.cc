// ClusterImpl, the gossip keyring at run time: stores each change, applies it to gossip and sends it to the other
// members.
#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/impl.h"
#include "controlplane/cluster/node_db/election_thread.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::cluster {
namespace {

constexpr std::string_view kAad = "aurora gossip key change";
constexpr size_t kNonceBytes = 12;

std::string_view Verb(RingChange::Action action) {
  switch (action) {
    case RingChange::Action::kInstall:
      return "installed";
    case RingChange::Action::kUse:
      return "made primary";
    case RingChange::Action::kRemove:
      return "removed";
  }
  return "";
}

}  // namespace

// Encrypts the change with the key that was primary before. A peer that has not heard of the change has that key.
bool ClusterImpl::ToFrame(const RingChange& change, v1::ControlFrame* frame) const {
  v1::GossipKeyChange* out = frame->mutable_gossip_key_change();
  out->set_action(static_cast<v1::GossipKeyChange::Action>(change.action));
  out->set_fingerprint(change.fingerprint);
  out->set_unix_ms(change.unix_ms);
  out->set_node_uid(change.node_uid);
  if (change.action == RingChange::Action::kInstall) {
    if (ring_.keyring().empty()) {
      return false;
    }
    out->set_sealed_key(gossipwire::SealWith(ring_.keyring(), gossipwire::SealVersion::kPlain,
                                             crypto::RandomBytes(kNonceBytes), change.key.Reveal(), kAad));
    out->set_sealed_with(ring_.Fingerprints().front());
  }
  return true;
}

void ClusterImpl::ChangeRing(const RingChange& change, const std::string& actor) {
  v1::ControlFrame frame;
  const bool sendable = ToFrame(change, &frame);
  if (ring_.Apply(change)) {
    ApplyRing();
  }
  if (sendable) {
    links_->SendAll(frame);
  }
  Tell(false, "gossip_key_changed",
       "gossip key " + change.fingerprint + " " + std::string(Verb(change.action)) + " by " + actor);
}

identity::ElectionThread::Work ClusterImpl::RingWrite() const {
  std::vector<identity::GossipKeyRecord> records;
  for (const RingChange& change : ring_.Records()) {
    records.push_back({static_cast<uint8_t>(change.action), change.fingerprint, change.key, change.unix_ms,
                       change.node_uid});
  }
  return [records](identity::ElectionDb& db) { return db.SetGossipKeys(records); };
}

void ClusterImpl::ApplyRing() {
  deps_.election->Submit(RingWrite());
  if (const absl::Status status = gossip_->SetKeys(ring_.Keys()); !status.ok()) {
    log::Error("failed to update the gossip keyring", {{"status", status}});
  }
  TellLocal();
}

// Sends all changes, because the peer may have missed some while it was away.
void ClusterImpl::SendRing(std::string_view uid) {
  for (const RingChange& change : ring_.Records()) {
    v1::ControlFrame frame;
    if (ToFrame(change, &frame)) {
      (void)links_->Send(uid, frame);
    }
  }
}

void ClusterImpl::OnKeyChange(const streams::PeerState& from, const v1::GossipKeyChange& change) {
  if (change.action() < v1::GossipKeyChange::ACTION_INSTALL || change.action() > v1::GossipKeyChange::ACTION_REMOVE) {
    log::Warn("a gossip key change of an unknown kind was ignored", {{"peer", from.node_id}});
    return;
  }
  RingChange told;
  told.action = static_cast<RingChange::Action>(change.action());
  told.fingerprint = change.fingerprint();
  told.unix_ms = change.unix_ms();
  told.node_uid = change.node_uid();
  if (told.action == RingChange::Action::kInstall) {
    auto key = gossipwire::Unseal(ring_.keyring(), change.sealed_key(), kAad);
    if (!key.ok()) {
      Tell(true, "gossip_key_unreadable",
           "node " + from.node_id + " installed gossip key " + told.fingerprint + " encrypted with key " +
               change.sealed_with() + ", which this node does not have: install it here too");
      return;
    }
    told.key = crypto::Secret::Take(key->plain);
  }
  // Encrypt before our ring changes: the next peer may know only the keys that we knew until now.
  v1::ControlFrame onward;
  const bool sendable = ToFrame(told, &onward);
  if (!ring_.Apply(told)) {
    return;
  }
  ApplyRing();
  Tell(false, "gossip_key_changed",
       "gossip key " + told.fingerprint + " " + std::string(Verb(told.action)) + ", reported by " + from.node_id);
  if (sendable) {
    links_->SendAll(onward);  // a node that knows the change ignores it, so the relaying ends
  }
}

v1::GossipKeyInfo ClusterImpl::KeyInfo(const std::string& fingerprint) const {
  v1::GossipKeyInfo info;
  info.set_fingerprint(fingerprint);
  const std::vector<std::string> ring = ring_.Fingerprints();
  info.set_primary(!ring.empty() && ring.front() == fingerprint);
  info.set_source(ring_.IsConfigured(fingerprint) ? "config" : "installed");
  for (const roster::NodeView& node : ViewWithLeaves().nodes) {
    const bool gone = node.status == roster::Status::kLeft ||
                      (node.status == roster::Status::kFailed && node.role == "leaf");
    const bool counts = !node.self && !node.guest && !gone;
    if (counts && std::find(node.gossip_keys.begin(), node.gossip_keys.end(), fingerprint) == node.gossip_keys.end()) {
      info.add_missing_on(node.node_id);
    }
  }
  return info;
}

}  // namespace aurora::cluster
