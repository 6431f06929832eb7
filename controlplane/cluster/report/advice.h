// Advice: what an operator should know about the election, and what to do about it.
// Source: docs/reference/high-availability.md. Thread: pure. Errors: none.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/cluster/failover/view.h"
#include "controlplane/cluster/roster/health.h"

namespace aurora::cluster {

struct ReachedVoter {
  std::string node_id;
  std::string disk_problem = {};  // as its heartbeat reports it
};

struct AdviceFacts {
  std::string node_id;
  std::string region;
  bool exclusive = false;  // only one node at a time serves requests
  bool leaf = false;
  bool allows_stand_in = false;  // by the settings of this node
  Duration promise;              // the election's timer
  failover::FailoverView view;
  failover::StandInView stand_in;
  std::string disk_problem;
  std::map<election::Uid, ReachedVoter> reached;  // the connected voters, and this node if it is one
  roster::ClusterView members;                    // without leaves; needed only on a hub in the exclusive mode
};

std::string ConfigText(const election::ConfigId& id);
// Returns the reasons for which the cluster is not healthy.
faults::Faults FailoverReasons(const AdviceFacts& facts);
// Returns the fault that no request is served, if that is so. `members` includes the leaves.
std::optional<faults::Fault> ServiceStop(const AdviceFacts& facts, const roster::ClusterView& members);
// Returns the single losses that would stop the cluster because no majority remains.
std::vector<std::string> QuorumRisks(const AdviceFacts& facts);
// Returns those risks, and the zone that has all serving nodes. `members` includes the leaves.
std::vector<std::string> ZoneWarnings(const AdviceFacts& facts, const roster::ClusterView& members);
// Returns no_leader, partitioned, or `otherwise`.
std::string ClusterState(const AdviceFacts& facts, const std::string& otherwise);

}  // namespace aurora::cluster
