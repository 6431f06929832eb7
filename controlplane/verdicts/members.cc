#include "controlplane/verdicts/members.h"

#include "absl/strings/str_cat.h"
#include "controlplane/verdicts/verdict.h"

namespace aurora::verdicts {
namespace {

// A member has the code and the advice of the fault that the cluster's status reports about it.
v1::Verdict WithFault(faults::Code code, Severity severity, std::string_view title, std::string_view reason) {
  const faults::Info& info = faults::InfoOf(code);
  return MakeVerdict(info.name, severity, title, reason, info.advice);
}

v1::Verdict JudgeAbsentMember(const v1::ClusterNode& node) {
  if (node.status() == "left") {
    return MakeVerdict("left", Severity::kIdle, "Left", "It shut down cleanly.");
  }
  if (node.status() == "suspect") {
    return WithFault(faults::Code::kNodeSuspect, Severity::kWarning, "Suspect",
                     node.role() == "leaf" ? "It is connected to no hub and may still serve."
                                           : "It missed its last probe and may still respond.");
  }
  if (node.may_serve_stale()) {
    return WithFault(faults::Code::kLeavesLost, Severity::kCritical, "Failed, may still serve",
                     "No hub reaches it. If it still runs, it accepts keys that were revoked since.");
  }
  return WithFault(faults::Code::kNodeFailed, Severity::kCritical, "Failed",
                   "It does not respond to direct or indirect probes.");
}

}  // namespace

v1::Verdict JudgeMember(const v1::ClusterNode& node) {
  if (node.status() != "alive") {
    return JudgeAbsentMember(node);
  }
  if (node.role() == "guest") {
    return MakeVerdict("guest", Severity::kIdle, "Guest",
                       "It speaks gossip but is no Aurora node, and is not counted.");
  }
  if (node.role() == "witness") {
    return MakeVerdict("healthy", Severity::kOk, "Healthy", "It responds. A witness needs no data plane.");
  }

  if (node.data_plane() == "down") {
    return WithFault(faults::Code::kDataPlaneDown, Severity::kWarning, "Data plane down",
                     "The control plane responds, but the data plane is not running.");
  }
  if (faults::IsFrozen(node.traffic_reason())) {
    return WithFault(faults::Code::kDataPlaneFrozen, Severity::kWarning, "Data plane frozen",
                     "The data plane runs, but does not respond.");
  }
  if (node.data_plane() == "draining") {
    return MakeVerdict("draining", Severity::kInfo, "Draining",
                       "It finishes running requests and accepts no new ones.");
  }
  return MakeVerdict("healthy", Severity::kOk, "Healthy", "It responds, and its data plane is running.");
}

v1::Verdict JudgeVoter(const v1::Voter& voter) {
  if (voter.note().empty()) {
    return MakeVerdict("connected", Severity::kOk, "Connected");
  }
  return WithFault(faults::Code::kVoterMissing, Severity::kWarning, "Missing", voter.note());
}

v1::Verdict JudgeSyncPeer(const v1::SyncPeer& peer) {
  if (!peer.streaming()) {
    return MakeVerdict("no_connection", Severity::kCritical, "No connection", peer.error(),
                       faults::InfoOf(faults::Code::kConnectionFailed).advice);
  }
  if (peer.parked() > 0) {
    return MakeVerdict("not_enforced", Severity::kWarning, "Not enforced there",
                       absl::StrCat(peer.parked(), " rows are stored on that node, but not in effect."),
                       "Give that node the same version and the same encryption key.");
  }
  if (!peer.synced()) {
    return MakeVerdict("behind", Severity::kWarning, "Behind",
                       absl::StrCat(peer.lag_entries(), " changes are missing, for ", peer.lag_ms(), " ms."));
  }
  return MakeVerdict("up_to_date", Severity::kOk, "Up to date");
}

}  // namespace aurora::verdicts
