// Leaving: the steps in which this node leaves its cluster. It hands leadership over, waits until no node needs it, and
// says goodbye. Source: docs/reference/cluster-operations.md#maintenance. Thread: the control loop's. Errors: none.
// Always: a node says that it has left only if its data plane cannot serve any more.
#pragma once

#include <functional>

#include "controlplane/cluster/failover/failover.h"
#include "controlplane/cluster/members/role.h"
#include "controlplane/cluster/members/roster_driver.h"
#include "controlplane/cluster/members/self.h"
#include "controlplane/cluster/policy_sync/policy_sync.h"
#include "controlplane/cluster/roster/roster.h"
#include "controlplane/cluster/transport/links.h"
#include "controlplane/gossip/driver/gossip.h"
#include "shared/rolepage/control_page.h"

namespace aurora::cluster {

class Leaving {
 public:
  struct Deps {
    const Self& self;
    const rolepage::ControlPage& page;
    const roster::Roster& roster;
    streams::Links& links;
    sync::PolicySync& sync;
    gossip::Gossip& gossip;
    failover::Failover& failover;
    const HubRole& role;
    RosterDriver& roster_driver;
  };

  explicit Leaving(Deps deps) : deps_(deps) {}

  // These are Cluster::StepDown and the methods of Cluster with the same names.
  void HandOver(std::function<void()> done);
  bool MayStop();
  bool VotesAreMoving() const { return deps_.failover.VotesAreMoving(); }
  void Leave(std::function<void()> done);

 private:
  bool SeesOtherMembers() const;
  void SayBye(streams::ByeReason reason, const std::function<void()>& done);

  const Deps deps_;
};

}  // namespace aurora::cluster
