#include "dataplane/server/probes/sync_gate.h"

namespace aurora::probes {

using exchange::Admission;

Admission SyncGate::Look(const SyncSays& says, uint64_t now_ns) {
  if (!settings_.clustered) {
    return Admission::kOpen;
  }
  if (says.present) {
    synced_ = synced_ || says.synced;
    unstored_ = says.unstored;
    leaf_ = says.leaf;
    ok_until_ns_ = says.ok_until_ns == 0 ? ok_until_ns_ : says.ok_until_ns;
  }
  if (!synced_) {
    return Admission::kUnsynced;
  }
  stale_ = now_ns >= ok_until_ns_;
  return unstored_ || (stale_ && (settings_.refuse_when_stale || leaf_)) ? Admission::kStale : Admission::kOpen;
}

std::string_view WhyNot(Admission admission, bool unstored) {
  switch (admission) {
    case Admission::kOpen:
      return "";
    case Admission::kUnsynced:
      return "unsynced: the control plane has not caught up with the cluster since this node started";
    case Admission::kStale:
      if (unstored) {
        return "stale: policy from other nodes cannot be written to aurora.db; the disk may be full or read-only";
      }
      return "stale: no contact with any member for cluster.max_staleness, and cluster.stale_policy is refuse; or, on "
             "a leaf, with any hub for cluster.leaf_timeout";
  }
  return "";
}

}  // namespace aurora::probes
