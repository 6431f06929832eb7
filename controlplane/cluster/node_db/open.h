// Opens election.db and determines this node's identity, before the Store needs a uid. Source:
// controlplane/cluster/node_db/node_identity.h.
// Thread: process start, with the state directory locked. Errors: one line that says why the start is refused. With
// clustering off, an election.db that cannot be opened is logged and ignored, because such a node has made no promises
// to others.
#pragma once

#include <memory>

#include "controlplane/cluster/node_db/election_thread.h"
#include "controlplane/cluster/node_db/node_identity.h"
#include "shared/base/status.h"
#include "shared/config/config.h"

namespace aurora::identity {

struct OpenedIdentity {
  identity::NodeIdentity identity;
  identity::ElectionState stored;  // content at this start
  std::unique_ptr<identity::ElectionThread> election;  // null: clustering is off, and the file could not be opened
};

// `epoch` identifies this start of the control plane.
absl::StatusOr<OpenedIdentity> OpenIdentity(const config::Config& config, uint64_t epoch);

}  // namespace aurora::identity
