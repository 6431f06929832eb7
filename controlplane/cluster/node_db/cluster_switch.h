// The steps on disk by which a node leaves an unused cluster for another one.
// Source: docs/internals/founding.md#the-switch. Thread: one at a time; the calls block. Errors: they name the file.
// Always: no database is deleted, and none that holds a write through the API is moved. Only a switch through the
// bucket moves one that holds a served request. After a crash at any point, CompleteSwitch continues.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "shared/base/time.h"

namespace aurora::identity {

// In place of an address: the node also gives up its certificate and keys, and is set up again from its bucket.
inline constexpr const char* kThroughBucket = "bucket";

struct ClusterSwitch {
  std::string former_uid;   // of this node
  std::string cluster_id;   // of the cluster that it joins
  std::string gossip_addr;  // of a node of that cluster
};

inline constexpr Duration kDataPlaneStopsWithin = Duration::Seconds(45);

absl::Status BeginSwitch(const std::string& state_dir, const ClusterSwitch& wanted);
// Moves the databases to FormerStateDir, if a switch has begun. It cancels the switch if the node has been used
// meanwhile, or if the data plane keeps its lock for `patience`. Call it with the control plane's lock, before the role
// page or a database is opened.
absl::Status CompleteSwitch(const std::string& state_dir, Duration patience);
// Returns the switch from its completion until EndSwitch, which is called once the node has joined.
std::optional<ClusterSwitch> CompletedSwitch(const std::string& state_dir);
void EndSwitch(const std::string& state_dir);

// Moves the databases into an existing folder. Neither process may run.
absl::Status MoveClusterFiles(const std::string& state_dir, const std::string& folder);

std::string FormerStateDir(const std::string& state_dir, const ClusterSwitch& done);

}  // namespace aurora::identity
