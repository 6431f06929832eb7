// Which operations the cluster's mode has, which of them are possible now, and what one has changed.
// Source: docs/reference/verdicts.md#actions. Thread: pure. Errors: only that of CheckUndrain.
// Always: an action that is not blocked can still be rejected, by the node that carries it out.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "aurora/v1/admin.pb.h"

namespace aurora::verdicts {

// Sets the verdict and the actions of each node. A leaf's `failover` has no voters.
void JudgeMembers(const v1::GetFailoverStatusResponse& failover, v1::ListNodesResponse& members);

// `primary_region`: the setting.
void AddClusterActions(const v1::ListNodesResponse& members, const std::string& primary_region,
                       v1::GetFailoverStatusResponse& failover);

// A node just before it is drained or undrained.
struct DrainFacts {
  std::string node_id;
  bool exclusive = false;  // only the leader serves
  bool can_lead = false;   // the mode has a leader, and the node is no leaf
  bool drained = false;
  bool cordoned = false;
};

// An operator who undrains a node that is only cordoned wants its traffic back, and would not get it.
absl::Status CheckUndrain(const DrainFacts& node);
v1::Verdict DrainResult(const DrainFacts& node);
v1::Verdict UndrainResult(const DrainFacts& node);

// The result of another operation.
v1::Verdict Changed(const std::string& reason);
v1::Verdict Unchanged(const std::string& reason, const std::string& advice = "");

}  // namespace aurora::verdicts
