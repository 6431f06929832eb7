// Causes: collects why running nodes do not form one cluster, for the status and for heartbeats: a certificate, a
// cloned disk, or a second cluster. Source: docs/protocols/founding.md#causes.
// Thread: the control loop's. Bounds: 8 findings in a heartbeat. Errors: none.
// Always: a node sends only its own findings, so that each one ends with its cause.
#pragma once

#include <string>
#include <vector>

#include "controlplane/cluster/node/certificate_watch.h"
#include "controlplane/cluster/node/yielding.h"
#include "controlplane/cluster/roster/clones.h"

namespace aurora::cluster {

class Causes {
 public:
  Causes(NodeContext& node, const HubRole& role, Yielding& yielding);

  // Call it each second.
  void Review();
  void OnGossip(const membership::Event& event);
  void OnLinkUp(const roster::NodeInfo& peer);
  const std::vector<std::string>& warnings() const { return yielding_.warnings(); }

 private:
  void ReviewClones(Instant now);
  void AddFindingsOfPeers(Instant now, std::vector<std::string>& reasons) const;

  NodeContext& node_;
  const HubRole& role_;
  Yielding& yielding_;
  CertificateWatch certificates_{node_};
  roster::Clones clones_;
  gossipwire::Address twin_address_;  // of another node with the id and the uid of this one
  Instant contact_twin_until_;
  std::vector<std::string> findings_;
  std::string announced_;  // this part of the last heartbeat, encoded
};

}  // namespace aurora::cluster
