// Calls that need a cluster, and what they answer while clustering is off (`cluster` is null). Thread: the caller's.
// Always: `reply` runs exactly once, here or by the cluster.
#pragma once

#include <utility>

#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers.h"
#include "shared/base/status.h"

namespace aurora::admin {

// For calls that change something: they are refused.
template <class Response, class F>
void WithCluster(ClusterApi* cluster, Reply<Response> reply, F&& call) {
  if (cluster == nullptr) {
    reply(FailedPrecondition("clustering is off on this node: set cluster.enabled = true and restart"));
    return;
  }
  std::forward<F>(call)(*cluster, std::move(reply));
}

// For calls that show a state: the answer is empty.
template <class Response>
void ShowCluster(ClusterApi* cluster, Reply<Response> reply, void (ClusterApi::*show)(Reply<Response>)) {
  if (cluster == nullptr) {
    reply(Response());
    return;
  }
  (cluster->*show)(std::move(reply));
}

}  // namespace aurora::admin
