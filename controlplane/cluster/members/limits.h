// LimitsLink: tells the data plane which nodes admit requests, and carries the frames about limits between it and the
// other nodes. Source: docs/internals/ledger.md.
// Thread: the control loop's. Errors: OpenLimits fails if the socket cannot be made; a frame that cannot be sent is
// dropped, which the data planes notice.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controlplane/cluster/members/relay.h"
#include "controlplane/cluster/members/role.h"
#include "controlplane/cluster/members/roster_driver.h"
#include "controlplane/cluster/members/self.h"
#include "controlplane/cluster/policy_sync/policy_sync.h"
#include "controlplane/cluster/roster/roster.h"
#include "controlplane/cluster/transport/links.h"
#include "controlplane/gossip/driver/gossip.h"
#include "shared/uv/loop.h"

namespace aurora::cluster {

class LimitsLink {
 public:
  struct Deps {
    const Self& self;
    uv::Loop& loop;
    const roster::Roster& roster;
    streams::Links& links;
    sync::PolicySync& sync;
    const gossip::Gossip& gossip;
    HubRole& role;
    RosterDriver& roster_driver;
  };

  explicit LimitsLink(Deps deps) : deps_(deps) {}

  absl::Status OpenLimits();
  void TellLimits();
  void OnFrame(const std::string& uid, const std::string& frame);
  void OnClaims(const std::string& uid, const std::string& frame);
  void Close() { relay_.reset(); }

 private:
  std::vector<limits::Member> HubsForLimits() const;
  void AddRetiringHubs(std::vector<limits::Member>& hubs) const;
  limits::Census TakeCensus() const;

  const Deps deps_;
  std::unique_ptr<limits::LimitsRelay> relay_;  // null: not open
};

}  // namespace aurora::cluster
