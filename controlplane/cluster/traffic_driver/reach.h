// ReachLink: carries the reports of which providers each node reaches between the heartbeats and this node's data
// plane, shows their findings in the status, and hands the lease over when the data plane names a successor.
// Source: docs/internals/reach.md. Thread: the control loop's.
// Errors: a data plane that is down or frozen has no report, so no peer sends it requests.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "aurora/v1/reach.pb.h"
#include "controlplane/cluster/failover/failover.h"
#include "controlplane/cluster/members/events.h"
#include "controlplane/cluster/members/role.h"
#include "controlplane/cluster/members/self.h"
#include "controlplane/cluster/roster/roster.h"
#include "controlplane/cluster/traffic_driver/fact_reader.h"
#include "controlplane/cluster/traffic_driver/stand_in_driver.h"
#include "controlplane/cluster/transport/links.h"
#include "shared/channel/client.h"
#include "shared/uv/loop.h"
#include "shared/uv/timer.h"

namespace aurora::cluster {

class ReachLink {
 public:
  struct Deps {
    const Self& self;
    uv::Loop& loop;
    Events& events;
    const roster::Roster& roster;
    const streams::Links& links;
    failover::Failover& failover;
    const HubRole& role;
    StandInDriver& stand_in;
    std::function<void()> announce;  // sends a heartbeat, because its content has changed
    Decider decide;
  };

  explicit ReachLink(Deps deps);

  // Call this when a heartbeat has arrived or a stream has ended, and every second.
  void Review();
  // Tells the data plane how far this node is behind the policy.
  void SetLag(v1::PolicyLag lag);

  // These two are as the data plane has last reported them.
  const v1::ReachState& state() const { return state_; }
  const std::optional<std::vector<traffic::ProviderFacts>>& providers() const { return providers_; }

 private:
  void Run();
  std::map<std::string, v1::ReachPeer> Peers(const traffic::Decision& decision) const;
  void Call(const traffic::Decision& decision);
  void OnResult(const channel::Result& result);
  void Announce(v1::ReachState state);
  std::string HandOverReason() const;
  void MoveLease();

  const Deps deps_;
  channel::Client client_;
  uv::Timer timer_;
  std::map<std::string, std::string> sent_;  // the encoded peers that the data plane has, by node id
  uint64_t call_ = 0;                        // the latest one
  v1::PolicyLag lag_ = v1::POLICY_LAG_NONE;
  v1::PolicyLag sent_lag_ = v1::POLICY_LAG_NONE;
  Instant next_move_;
  v1::ReachState state_;
  std::optional<std::vector<traffic::ProviderFacts>> providers_;
};

}  // namespace aurora::cluster
