// Causes: collects why running nodes do not form one cluster, for the status and for heartbeats: a certificate, a
// cloned disk, a second cluster, or a node that cannot be reached. Source: docs/internals/founding.md#causes.
// Thread: the control loop's. Bounds: 8 findings in a heartbeat. Errors: none.
// Always: a node sends only its own findings, so that each one ends with its cause.
#pragma once

#include <string>
#include <vector>

#include "controlplane/cluster/members/advertised_address.h"
#include "controlplane/cluster/members/certificate_watch.h"
#include "controlplane/cluster/members/events.h"
#include "controlplane/cluster/members/new_cluster_watch.h"
#include "controlplane/cluster/members/role.h"
#include "controlplane/cluster/members/self.h"
#include "controlplane/cluster/members/yielding.h"
#include "controlplane/cluster/roster/clones.h"
#include "controlplane/cluster/roster/roster.h"
#include "controlplane/cluster/roster/sightings.h"
#include "controlplane/cluster/transport/links.h"
#include "controlplane/gossip/driver/gossip.h"

namespace aurora::cluster {

class Causes {
 public:
  struct Deps {
    const Self& self;
    Events& events;
    roster::Roster& roster;
    const streams::Links& links;
    gossip::Gossip& gossip;
    const HubRole& role;
    Yielding& yielding;
    const NewClusterWatch& new_cluster;
    const roster::Sightings& sightings;
    const AddressWatch& address;
  };

  explicit Causes(Deps deps) : deps_(deps) {}

  // Call it each second, with the view that includes the leaves.
  void Review(const roster::ClusterView& view);
  void OnGossip(const membership::Event& event);
  void OnLinkUp(const roster::NodeInfo& peer);
  // What this node has found itself, for its heartbeats.
  std::vector<std::string> findings() const { return faults::TextsOf(findings_); }
  std::vector<std::string> Warnings() const;

 private:
  void AddAbsentNodes(roster::Diagnosis& diagnosis);
  void ReviewClones(Instant now);
  void AddFindingsOfPeers(Instant now, faults::Faults& reasons) const;

  const Deps deps_;
  CertificateWatch certificates_{{.self = deps_.self, .events = deps_.events, .links = deps_.links}};
  roster::Clones clones_;
  gossipwire::Address twin_address_;  // of another node with the id and the uid of this one
  Instant contact_twin_until_;
  faults::Faults findings_;
};

}  // namespace aurora::cluster
