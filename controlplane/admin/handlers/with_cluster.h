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

// The same for a response that `make` derives from the status of the election and from the list of nodes.
template <class Response, class Make>
void ShowMembers(ClusterApi* cluster, Reply<Response> reply, Make make) {
  if (cluster == nullptr) {
    reply(Response());
    return;
  }
  cluster->Nodes([cluster, reply, make](absl::StatusOr<v1::ListNodesResponse> members) {
    if (!members.ok()) {
      reply(members.status());
      return;
    }
    cluster->FailoverStatus(
        [reply, make, members = *std::move(members)](absl::StatusOr<v1::GetFailoverStatusResponse> failover) {
          if (failover.ok()) {
            reply(make(*std::move(failover), members));
          } else {
            reply(failover.status());
          }
        });
  });
}

}  // namespace aurora::admin
