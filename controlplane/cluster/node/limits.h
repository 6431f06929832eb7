// LimitsLink: tells the data plane which nodes admit requests, and carries the frames about limits between it and the
// other nodes. Source: docs/protocols/ledger.md.
// Thread: the control loop's. Errors: OpenLimits fails if the socket cannot be made; a frame that cannot be sent is
// dropped, which the data planes notice.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/relay.h"
#include "controlplane/cluster/node/role.h"
#include "controlplane/cluster/node/roster_driver.h"

namespace aurora::cluster {

class LimitsLink {
 public:
  LimitsLink(NodeContext& node, HubRole& role, RosterDriver& roster_driver)
      : node_(node), role_(role), roster_driver_(roster_driver) {}

  absl::Status OpenLimits();
  void TellLimits();
  void SetCounted(const std::string& uid, bool counted);
  void OnFrame(const std::string& uid, const std::string& frame);
  void OnClaims(const std::string& uid, const std::string& frame);
  void Close() { relay_.reset(); }

 private:
  std::vector<limits::Member> HubsForLimits() const;
  void AddRetiringHubs(std::vector<limits::Member>& hubs) const;
  limits::Census TakeCensus() const;

  NodeContext& node_;
  HubRole& role_;
  RosterDriver& roster_driver_;
  std::unique_ptr<limits::LimitsRelay> relay_;  // null: not open
  std::set<std::string> uncounted_;  // uids of peers whose version does not count limits together with others
};

}  // namespace aurora::cluster
