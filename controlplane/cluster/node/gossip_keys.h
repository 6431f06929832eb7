// GossipKeys: changes of the gossip keyring at run time. It stores each change, applies it to gossip and sends it to
// the other members.
// Thread: the control loop's. Errors: those of ClusterApi. Always: a key is sent only encrypted.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/role.h"
#include "controlplane/cluster/node/roster_driver.h"

namespace aurora::cluster {

class GossipKeys {
 public:
  GossipKeys(NodeContext& node, const HubRole& role, RosterDriver& roster_driver)
      : node_(node), role_(role), roster_driver_(roster_driver) {}

  std::function<absl::Status(identity::ElectionDb&)> RingWrite() const;
  void SendRing(std::string_view uid);
  void OnKeyChange(const streams::PeerState& from, const v1::GossipKeyChange& change);
  absl::StatusOr<v1::ListGossipKeysResponse> ListKeys();
  absl::StatusOr<v1::InstallGossipKeyResponse> Install(const std::string& actor, const std::string& key_base64);
  absl::StatusOr<v1::UseGossipKeyResponse> Use(const std::string& actor, const std::string& fingerprint);
  absl::StatusOr<v1::RemoveGossipKeyResponse> Discard(const std::string& actor, const std::string& fingerprint);

 private:
  bool ToKeyFrame(const RingChange& change, v1::ControlFrame* frame) const;
  // An operator's change: applies it here, stores it and sends it to everyone.
  void ChangeRing(const RingChange& change, const std::string& actor);
  void ApplyRing();
  v1::GossipKeyInfo KeyInfo(const std::string& fingerprint) const;

  NodeContext& node_;
  const HubRole& role_;
  RosterDriver& roster_driver_;
};

}  // namespace aurora::cluster
