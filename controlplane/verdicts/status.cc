#include "controlplane/verdicts/status.h"

#include <algorithm>
#include <utility>

#include "controlplane/verdicts/verdict.h"

namespace aurora::verdicts {
namespace {

using faults::Code;

template <class Status>
void AddFaultTo(const faults::Fault& fault, Status& status) {
  *status.add_faults() = VerdictOf(fault);
  const faults::Listed listed = faults::InfoOf(fault.code).listed;
  if (listed == faults::Listed::kReasons) {
    status.add_reasons(fault.text);
  } else if (listed == faults::Listed::kWarnings) {
    status.add_warnings(fault.text);
  }
}

bool HasFault(const Verdicts& faults, Code code) {
  return std::ranges::any_of(faults, [code](const v1::Verdict& fault) { return HasCode(fault, code); });
}

enum class Health : uint8_t { kHealthy, kDegraded, kNobodyServed };

// Requires: `faults` are sorted.
v1::Verdict HealthVerdict(Health health, const Verdicts& faults) {
  const std::string summary = Summary(faults);
  const std::string advice = summary.empty() ? "" : faults.Get(0).advice();
  switch (health) {
    case Health::kNobodyServed: {
      const faults::Info& info = faults::InfoOf(Code::kNobodyServed);
      return MakeVerdict(info.name, info.severity, info.title, summary, advice);
    }
    case Health::kDegraded:
      return MakeVerdict("degraded", Severity::kWarning, "Degraded", summary, advice);
    case Health::kHealthy:
      break;
  }
  return MakeVerdict("healthy", Severity::kOk, "Healthy", summary.empty() ? "Nothing to report." : summary, advice);
}

// The cluster's status repeats some faults of each node, after that node's id.
Verdicts MergedFaults(const v1::GetNodeStatusResponse& status) {
  Verdicts merged;
  for (const v1::Verdict& fault : status.cluster().faults()) {
    // The node's own fault is more exact, because it does not wait for a heartbeat.
    const bool lacks_own_data_plane = HasCode(fault, Code::kDataPlaneMissing) && fault.subject() == status.node_id();
    if (!lacks_own_data_plane) {
      *merged.Add() = fault;
    }
  }
  for (const v1::Verdict& own : status.faults()) {
    const auto repeated = std::ranges::find(merged, status.node_id() + ": " + own.reason(), &v1::Verdict::reason);
    if (repeated == merged.end()) {
      *merged.Add() = own;
    } else {
      const std::string with_node_id = repeated->reason();
      *repeated = own;
      repeated->set_reason(with_node_id);
      repeated->set_subject(status.node_id());
    }
  }
  return merged;
}

}  // namespace

void AddFault(const faults::Fault& fault, v1::GetClusterStatusResponse& status) {
  AddFaultTo(fault, status);
}

void AddFault(const faults::Fault& fault, v1::GetNodeStatusResponse& status) {
  AddFaultTo(fault, status);
}

void AdoptTexts(v1::GetClusterStatusResponse& status) {
  if (status.has_verdict()) {
    return;
  }
  if (status.state() == "no_leader" || status.state() == "partitioned") {
    *status.add_faults() = VerdictOf({Code::kNobodyServed, "requests get 503, because the hub knows no leader"});
  }
  for (const std::string& text : status.reasons()) {
    *status.add_faults() = VerdictOf({Code::kNodeProblem, text});
  }
  for (const std::string& text : status.warnings()) {
    *status.add_faults() = VerdictOf({Code::kNodeWarning, text});
  }
}

void JudgeCluster(v1::GetClusterStatusResponse& status) {
  SortWorstFirst(*status.mutable_faults());
  Health health = status.reasons().empty() ? Health::kHealthy : Health::kDegraded;
  if (HasFault(status.faults(), Code::kNobodyServed)) {
    health = Health::kNobodyServed;
  }
  *status.mutable_verdict() = HealthVerdict(health, status.faults());
}

void JudgeNode(v1::GetNodeStatusResponse& status) {
  *status.mutable_faults() = MergedFaults(status);
  SortWorstFirst(*status.mutable_faults());

  const Verdicts& all = status.faults();
  const bool lacks_data_plane = HasFault(all, Code::kDataPlaneDown) || HasFault(all, Code::kDataPlaneFrozen);
  Health health = status.reasons().empty() && status.cluster().reasons().empty() ? Health::kHealthy : Health::kDegraded;
  if (HasFault(all, Code::kNobodyServed) || (lacks_data_plane && !status.cluster_enabled())) {
    health = Health::kNobodyServed;
  }
  *status.mutable_verdict() = HealthVerdict(health, all);
}

}  // namespace aurora::verdicts
