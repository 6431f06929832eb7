#include "dataplane/server/probes/sync_gate.h"

namespace aurora::probes {

using exchange::Admission;

void SyncGate::ServeAlone(bool leaf) {
  if (!synced_ && !settings_.refuse_when_stale) {
    synced_ = alone_ = true;
    leaf_ = leaf;
  }
}

Admission SyncGate::Look(const SyncSays& says, uint64_t now_ns) {
  if (!settings_.clustered) {
    return Admission::kOpen;
  }
  if (says.present) {
    synced_ = synced_ || says.synced;
    unstored_ = says.unstored;
    alone_ = alone_ && !says.synced;
    leaf_ = says.leaf || (alone_ && leaf_);
    expires_ = says.leaf && !says.outlasts_hubs;
    ok_until_ns_ = says.ok_until_ns == 0 ? ok_until_ns_ : says.ok_until_ns;
  }
  if (!synced_) {
    return Admission::kUnsynced;
  }
  stale_ = now_ns >= ok_until_ns_;
  return unstored_ || (stale_ && (settings_.refuse_when_stale || expires_)) ? Admission::kStale : Admission::kOpen;
}

std::string_view WhyNot(Admission admission, bool unstored) {
  switch (admission) {
    case Admission::kOpen:
      return "";
    case Admission::kUnsynced:
      return "unsynced: the control plane has not caught up with the cluster since this node started; "
             "`aurora-ctl status` shows why";
    case Admission::kStale:
      if (unstored) {
        return "stale: policy from other nodes cannot be written to aurora.db; the disk may be full, read-only or "
               "hanging";
      }
      return "stale: no contact with any member for cluster.max_staleness, and cluster.stale_policy is refuse; or, on "
             "a leaf, with any hub for cluster.leaf_timeout, and that is set or a hub runs an older version";
  }
  return "";
}

}  // namespace aurora::probes
