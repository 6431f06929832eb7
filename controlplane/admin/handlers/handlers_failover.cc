// Calls for failover, drain and voters. The cluster carries them out; without a cluster they are refused.
#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/audit/audited.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/handlers/with_cluster.h"
#include "controlplane/verdicts/actions.h"
#include "shared/base/status.h"

namespace aurora::admin {

void ClusterCalls::Handle(const Caller&, const v1::GetFailoverStatusRequest&,
                          Reply<v1::GetFailoverStatusResponse> reply) {
  const auto with_actions = [&settings = deps_.config->cluster](auto failover, auto members) {
    verdicts::AddClusterActions(members, settings.primary_region, failover);
    return failover;
  };
  ShowMembers(deps_.cluster, std::move(reply), with_actions);
}

void ClusterCalls::Handle(const Caller& c, const v1::TransferLeadershipRequest& r,
                          Reply<v1::TransferLeadershipResponse> reply) {
  constexpr int64_t kTimeoutMaxMs = 60'000;
  if (r.timeout_ms() < 0 || r.timeout_ms() > kTimeoutMaxMs) {
    reply(InvalidArgument("timeout_ms: " + std::to_string(r.timeout_ms()) + " is not allowed, want 0 to 60000"));
    return;
  }
  reply = Audited(deps_, c, {"transfer", "Leadership", r.node_id(), "", true}, std::move(reply),
                  [](const v1::TransferLeadershipResponse& answer) { return answer.leader_id(); });
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.Transfer(c.actor, r, std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::DrainNodeRequest& r, Reply<v1::DrainNodeResponse> reply) {
  reply = Audited(deps_, c, {"drain", "Node", r.node_id(), "", true}, std::move(reply),
                  [](const v1::DrainNodeResponse& answer) { return answer.node_id(); });
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.Drain(c.actor, r.node_id(), std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::UndrainNodeRequest& r, Reply<v1::UndrainNodeResponse> reply) {
  reply = Audited(deps_, c, {"undrain", "Node", r.node_id(), "", true}, std::move(reply),
                  [](const v1::UndrainNodeResponse& answer) { return answer.node_id(); });
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.Undrain(c.actor, r.node_id(), std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::CordonNodeRequest& r, Reply<v1::CordonNodeResponse> reply) {
  reply = Audited(deps_, c, {"cordon", "Node", r.node_id(), "", true}, std::move(reply),
                  [](const v1::CordonNodeResponse& response) { return response.node_id(); });
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.Cordon(r, std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::UncordonNodeRequest& r, Reply<v1::UncordonNodeResponse> reply) {
  reply = Audited(deps_, c, {"uncordon", "Node", r.node_id(), "", true}, std::move(reply),
                  [](const v1::UncordonNodeResponse& response) { return response.node_id(); });
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.Uncordon(r, std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::ContactNodeRequest& r, Reply<v1::ContactNodeResponse> reply) {
  reply = Audited(deps_, c, {"contact", "Node", r.address(), "", true}, std::move(reply),
                  [](const v1::ContactNodeResponse& response) { return response.node_id(); });
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.Contact(r.address(), std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::SwitchRegionRequest& r, Reply<v1::SwitchRegionResponse> reply) {
  reply = Audited(deps_, c, {"switch", "Region", r.region(), "", true}, std::move(reply),
                  [](const v1::SwitchRegionResponse& response) { return response.primary_region(); });
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.SwitchRegion(r.region(), std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::AddVotersRequest& r, Reply<v1::AddVotersResponse> reply) {
  reply = Audited(deps_, c, {"add", "Voters", absl::StrJoin(r.node_ids(), ", "), "", true}, std::move(reply));
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.AddVoters(c.actor, r, std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::RemoveVotersRequest& r, Reply<v1::RemoveVotersResponse> reply) {
  reply = Audited(deps_, c, {"remove", "Voters", absl::StrJoin(r.node_ids(), ", "), "", true}, std::move(reply));
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.RemoveVoters(c.actor, r, std::move(to)); });
}

void ClusterCalls::Handle(const Caller& c, const v1::UnsafeRecoverRequest& r, Reply<v1::UnsafeRecoverResponse> reply) {
  reply = Audited(deps_, c, {"recover", "Voters", deps_.config->cluster.node_id, "unsafe-recover", true},
                  std::move(reply));
  WithCluster(deps_.cluster, std::move(reply),
              [&](ClusterApi& cluster, auto to) { cluster.UnsafeRecover(c.actor, r, std::move(to)); });
}

}  // namespace aurora::admin
