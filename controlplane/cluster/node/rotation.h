// Rotation: whether this node may leave the load balancer. It carries out cordons, and tells the data plane whether
// another node serves, which keeps a cordon in effect and allows a long drain. Source: docs/operations/maintenance.md.
// Thread: the control loop's. Errors: NotFound, FailedPrecondition, and Unavailable if the node cannot be reached.
// Always: each node decides for itself, again and again. When in doubt it takes traffic.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/questions.h"
#include "controlplane/cluster/node/role.h"
#include "controlplane/cluster/node/roster_driver.h"
#include "shared/uv/timer.h"

namespace aurora::cluster {

class Rotation {
 public:
  Rotation(NodeContext& node, HubRole& role, RosterDriver& roster_driver, Questions& questions);

  void Start();
  // Both pass the request on if it names another node.
  void Cordon(const v1::CordonNodeRequest& request, const admin::Reply<v1::CordonNodeResponse>& reply);
  void Uncordon(const v1::UncordonNodeRequest& request, const admin::Reply<v1::UncordonNodeResponse>& reply);
  // Marks the nodes as unready that have lost a provider or report a problem, because they cannot replace another.
  roster::ClusterView WithoutSickNodes(roster::ClusterView view) const;

 private:
  bool IsSelf(const std::string& node_id) const { return node_id.empty() || node_id == node_.settings.node_id; }
  template <class Request, class Response>
  void PassOn(const peers::Call<Request, Response>& call, const Request& request, const admin::Reply<Response>& reply);
  std::vector<roster::ReadyNode> ReadyNodes(const roster::ClusterView& view) const;
  absl::Status CheckSubstitute(const std::vector<roster::ReadyNode>& ready, rolepage::CordonScope scope) const;
  bool OthersServe(const std::vector<roster::ReadyNode>& ready) const;
  void SetCordon(rolepage::CordonScope scope);
  void Poll();
  void Review();
  void FinishCordons(const absl::Status& status);

  NodeContext& node_;
  HubRole& role_;
  RosterDriver& roster_driver_;
  Questions& questions_;
  uv::Timer poll_;
  Instant review_at_;
  Instant announced_until_;  // a new cordon has no effect before this time
  std::vector<admin::Reply<v1::CordonNodeResponse>> waiting_;
  bool was_ready_ = false;
};

}  // namespace aurora::cluster
