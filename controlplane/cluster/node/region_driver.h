// RegionDriver: drives regions::Traffic. It exchanges reports with the peers, passes the verdict to the data plane's
// /traffic, and stores an operator's switch. Source: docs/protocols/regions.md. Thread: the control loop's.
// Errors: FailedPrecondition for a switch that is not possible, and Unavailable if it cannot be stored.
// Always: a cluster with one region and without cluster.primary_region sends no reports.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "aurora/v1/admin.pb.h"
#include "controlplane/cluster/node/context.h"
#include "controlplane/cluster/node/metrics.h"
#include "controlplane/cluster/regions/traffic.h"
#include "shared/uv/timer.h"

namespace aurora::cluster {

class RegionDriver {
 public:
  explicit RegionDriver(NodeContext& node);

  void Start();
  void OnReport(const streams::PeerState& peer, const std::string& bytes);
  void OnStreamEnd(const std::string& uid);
  // Replies when the choice is on this node's disk.
  void Switch(const std::string& region, const admin::Reply<v1::SwitchRegionResponse>& reply);

  // Returns a reply that adds the regions to the status and passes it on. It must be called on the control loop.
  admin::Reply<v1::GetClusterStatusResponse> AddingStatus(admin::Reply<v1::GetClusterStatusResponse> reply) const;
  void AddTo(ClusterNumbers& numbers) const;

 private:
  bool IsEnabled() const { return node_.settings.failover_mode == config::FailoverMode::kActiveActive; }
  bool NeedsReports() const;
  regions::Local ReadLocal();
  void Step();
  void SendReports();
  void StoreChoice(std::function<void(const absl::Status&)> done);
  void LogChanges();
  std::vector<std::string> Warnings() const;
  void AddTo(v1::GetClusterStatusResponse& status) const;

  NodeContext& node_;
  regions::Traffic traffic_;
  regions::PeerReports reports_;
  uv::Timer timer_;
  regions::Local local_;
  uint64_t reach_version_ = 0;               // from which `local_` has the providers
  std::map<std::string, std::string> sent_;  // by uid: the last report since `sent_since_`
  Instant sent_since_;
  regions::Choice stored_;
  Instant store_at_;  // when a write that has not succeeded is repeated
  std::string logged_regions_;
  regions::Streak regions_differ_;  // from the logged ones
};

}  // namespace aurora::cluster
