// Process, the role page: what is written to it and read from it.
#include <algorithm>
#include <filesystem>

#include "dataplane/main/process.h"
#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"

namespace aurora::server {

void Process::PublishRolePage() {
  uint64_t seq = ~uint64_t{0};
  int64_t in_flight = 0;
  bool one_epoch = true;
  const uint64_t epoch = workers_.front()->applied_epoch();
  for (const auto& worker : workers_) {
    seq = std::min(seq, worker->applied_seq());
    one_epoch = one_epoch && worker->applied_epoch() == epoch;
    in_flight += worker->in_flight();
  }
  page_->SetTick(rolepage::BoottimeNs());
  if (one_epoch) {  // otherwise a loop has not adopted the new epoch yet, and the older pair stays
    page_->SetApplied({.epoch = epoch, .seq = seq});
  }
  page_->SetInFlight(static_cast<uint64_t>(std::max<int64_t>(in_flight, 0)));
  page_->SetReady(ops_->Answer("/readyz", uv::Loop::Now()).status == 200);
}

// A page that does not match counts as absent. The control plane writes it again when it starts.
void Process::WatchRolePage() {
  const std::string_view problem = page_->problem();
  if (problem == page_problem_) {
    return;
  }
  page_problem_ = problem;
  if (problem.empty()) {
    log::Info("the role page is valid again");
  } else {
    metrics_->CountRolePageProblem();
    log::Warn("the role page is invalid; traffic continues", {{"why", problem}});
  }
}

void Process::WatchSync() {
  const probes::SyncSays says{page_->problem().empty(), page_->synced(), page_->sync_ok_until(), page_->unstored(),
                              page_->leaf()};
  const exchange::Admission admission = sync_gate_.Look(says, rolepage::BoottimeNs());
  limits_->ExpectHub(sync_gate_.leaf());
  if (admission != ops_->admission()) {
    admission == exchange::Admission::kOpen
        ? log::Info("requests are admitted")
        : log::Warn("requests are not admitted", {{"why", probes::WhyNot(admission, sync_gate_.unstored())}});
  }
  ops_->SetAdmission(admission, sync_gate_.stale(), sync_gate_.unstored());
}

// The control plane puts into the node's status what the role page says about traffic.db.
void Process::ReportUsageHealth(metering::Options& options) {
  options.on_lost = [this] { page_->SetUsageLost(rolepage::BoottimeNs()); };
  options.on_alarm = [this](std::string_view why) {
    page_->SetUsageUnwritten(!why.empty());
    why.empty() ? log::Info("usage is written again") : log::Error("usage is not written", {{"why", why}});
  };
  std::error_code error;
  const bool ran_before = std::filesystem::exists(config_.storage.state_dir + "/limits.db", error);
  if (ran_before && !std::filesystem::exists(options.path, error)) {
    options.on_lost();
  }
}

bool Process::gated() const {
  return config_.cluster.enabled && config_.cluster.failover_mode == config::FailoverMode::kActivePassive;
}

bool Process::passes_on() const {
  return config_.cluster.enabled && config_.cluster.failover_mode == config::FailoverMode::kActiveActive &&
         config_.cluster.passive_behavior == config::PassiveBehavior::kForward;
}

// Called from any thread.
probes::Role Process::RoleNow() const {
  probes::Role role;
  role.clustered = config_.cluster.enabled;
  role.gated = gated();
  role.open = page_->GateOpen(rolepage::BoottimeNs());
  if (const auto leader = page_->leader(); leader.has_value()) {
    role.term = leader->term;
    role.leader_id = leader->node_id;
    role.leader_address = leader->address;
  }
  return role;
}

}  // namespace aurora::server
