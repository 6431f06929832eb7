// Notices: keeps contacting the nodes that this one remembers but is not connected to, and handles their notices.
// Source: docs/internals/founding.md#notices. Thread: the control loop's.
// Bounds: one datagram a second for each absent hub, and one in five seconds for each leaf that has left.
// Errors: none; a datagram may be lost. Always: a node sends nothing if it has a bucket, or is connected to all that it
// remembers.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "controlplane/cluster/members/former_driver.h"
#include "controlplane/cluster/members/new_cluster_watch.h"
#include "controlplane/cluster/members/role.h"
#include "controlplane/cluster/members/self.h"
#include "controlplane/cluster/roster/sightings.h"
#include "controlplane/cluster/transport/links.h"
#include "controlplane/gossip/driver/gossip.h"
#include "shared/uv/resolver.h"

namespace aurora::cluster {

class Notices {
 public:
  struct Deps {
    const Self& self;
    uv::Loop& loop;
    const roster::Roster& roster;
    const streams::Links& links;
    gossip::Gossip& gossip;
    const HubRole& role;
    const FormerDriver& former;
    NewClusterWatch& new_cluster;
  };

  explicit Notices(Deps deps);

  // Call it each second, with the view that includes the leaves.
  void Review(const roster::ClusterView& view);
  void OnNotice(const gossip::ReceivedNotice& received);
  const roster::Sightings& sightings() const { return sightings_; }

 private:
  struct Absent {
    std::string gossip_addr;
    bool leaf = false;
  };
  using AbsentNodes = std::map<std::string, Absent>;  // by node id

  AbsentNodes AbsentForHub(const roster::ClusterView& view) const;
  AbsentNodes AbsentForLeaf();
  void Send(const std::string& node_id, bool leaf, const gossipwire::Address& to);
  void SendToName(const std::string& node_id);
  void OnMemberHeard(const std::string& node_id, const gossipwire::Address& from);
  void OnOtherCluster(const gossip::ReceivedNotice& received);

  const Deps deps_;
  uv::Resolver resolver_;
  roster::Sightings sightings_;
  int64_t reviews_ = 0;
  int reviews_without_hub_ = 0;
  std::set<std::string> contacted_;  // the node ids since the last slow round
  std::set<std::string> resolving_;  // node ids
};

}  // namespace aurora::cluster
