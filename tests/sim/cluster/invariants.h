// Invariants: what every history must keep. They know what really is the case, and compare it with what the nodes say.
// Source: docs/internals/testing.md#the-simulator-of-the-cluster, which numbers them. The fifth is in advice.h.
// Thread: one.
// Errors: a violation fails the World.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "aurora/v1/admin.pb.h"
#include "tests/sim/cluster/machine.h"

namespace aurora::clustersim {

class World;

class Invariants {
 public:
  explicit Invariants(World& world) : world_(world) {}

  void Start();
  // Asking a thousand nodes for their status would take most of the time of a run.
  void StopAskingForStatus() { asks_for_status_ = false; }
  // For histories in which a strict revocation is known not to hold.
  void StopCheckingRevocations() { checks_revocations_ = false; }

  // These report what is done to the cluster.
  void OnChange(Change change);
  void OnWrite(const std::string& key);
  void OnStrictRevocation(const std::string& key, const Machine& at, Instant began, const v1::Propagation& result);
  // The revocation may have been lost with the nodes that had it.
  void ForgetRevocation(const std::string& key);
  void OnRemoved(const std::string& node_id) { removed_.insert(node_id); }
  void OnDrained(const std::string& node_id) { drained_.insert(node_id); }
  void OnUndrained(const std::string& node_id) { drained_.erase(node_id); }

  // Checks that there is one cluster, and that its ready nodes have the same policy.
  void CheckAgreement(const std::string& because);
  // Returns how long every node has called the cluster healthy without a new fault.
  Duration HealthyFor() const;

 private:
  struct Revocation {
    std::string key;
    std::set<std::string> excused;  // node ids
    Instant at;
  };

  void AfterEvent(const Process& process);
  void Review();
  void AskForStatus(const Machine& machine);
  void CheckRevocations(const Machine& machine);
  void CheckGates();
  void CheckPortWarnings(const v1::GetClusterStatusResponse& status);
  void CheckBalancer();
  std::string NodeThatCouldServe() const;
  bool HasQuorum(const Machine& machine) const;

  World& world_;
  bool asks_for_status_ = true;
  bool checks_revocations_ = true;
  uint64_t reviews_ = 0;

  Instant last_change_;
  Instant traffic_due_;  // the time by which the cluster must have reacted to all changes
  Instant last_traffic_;
  Instant last_single_;  // when exactly one node was last seen active
  Instant last_unhealthy_;
  Instant last_network_fault_;
  std::map<std::string, v1::GetFailoverStatusResponse> elections_;  // by node id

  std::map<std::string, Instant> written_;  // by key
  std::vector<Revocation> revocations_;
  std::set<std::string> removed_;
  std::set<std::string> drained_;
};

}  // namespace aurora::clustersim
