#include "dataplane/main/role_wiring.h"

#include <algorithm>
#include <utility>

#include "dataplane/main/failover_wiring.h"
#include "shared/log/log.h"
#include "shared/rolepage/boottime.h"
#include "shared/rolepage/serving_mark.h"

namespace aurora::server {
namespace {

constexpr Duration kControlPlaneStarts = Duration::Seconds(2);
// Every member catches up before it serves, so only a longer wait deserves a warning.
constexpr Duration kUsualFirstSync = Duration::Seconds(15);

std::string_view DiversionReason(rolepage::Diversion diversion) {
  switch (diversion) {
    case rolepage::Diversion::kPassiveRegion:
      return "passive_region: another region has the traffic; `aurora-ctl status` names it";
    case rolepage::Diversion::kNoProvider:
      return "no_provider: this region reaches no provider, and another region does";
    case rolepage::Diversion::kNone:
      break;
  }
  return "";
}

}  // namespace

RoleWiring::RoleWiring(const config::Config& config, rolepage::DataPage& page, const Workers& workers, probes::Ops& ops,
                       limits::Driver& limits, uv::Mailbox& mailbox)
    : cluster_(config.cluster),
      state_dir_(config.storage.state_dir),
      page_(page),
      workers_(workers),
      ops_(ops),
      limits_(limits),
      mailbox_(mailbox),
      sync_gate_({cluster_.enabled, cluster_.stale_policy == config::StalePolicy::kRefuse}) {
  ops_.SetRoleSource([this] { return RoleNow(); });
}

void RoleWiring::Wire(Worker::Options& worker) {
  worker.on_tick = [this](size_t i) { page_.CopyCloseSeq(i); };
  // If the mailbox is full, the next tick publishes it.
  worker.on_applied = [this] { (void)mailbox_.Post([this] { PublishRolePage(); }); };
  worker.term = [this] { return page_.term(); };
}

// A control plane that starts together with this process gets the time in which it would look for other members.
void RoleWiring::ConsiderServingAlone() {
  left_ = false;
  if (!sync_gate_.waiting() || NeedsLease(cluster_) || cluster_.stale_policy == config::StalePolicy::kRefuse ||
      uv::Loop::Now() - started_ < std::max(cluster_.join_sync_timeout, kControlPlaneStarts) ||
      page_.ControlPlaneAlive() || page_.left_unstored() || lacks_revocations_) {
    return;
  }

  const std::optional<rolepage::ServingMark> mark = rolepage::ReadServingMark(state_dir_);
  if (!mark.has_value()) {
    return;
  }
  left_ = mark->left;
  if (!left_) {
    log::Warn("no control plane runs: serving with the policy on disk");
    sync_gate_.ServeAlone(mark->leaf);
  }
}

// Returns "" if the node serves, or only waits for its control plane to catch up.
std::string RoleWiring::UnsyncedCause() const {
  if (left_) {
    return "unsynced: this node has left its cluster, so revocations do not wait for it; start its control plane. To "
           "serve the stored policy anyway, including keys that were revoked since, run: " +
           rolepage::OverrideCommand(state_dir_);
  }
  if (lacks_revocations_) {
    return "unsynced: aurora.db lacks revocations that could not be written; waiting for them from the control plane";
  }
  return "";
}

void RoleWiring::WatchSync(bool awaits_peers) {
  // An earlier data plane may have enforced revocations that are not on disk. This one must not serve with fewer.
  if (!page_.holds_revocations()) {
    lacks_revocations_ = false;
  }
  ConsiderServingAlone();
  if (const std::string cause = UnsyncedCause(); cause != unsynced_cause_) {
    unsynced_cause_ = cause;
    ops_.SetUnsyncedCause(cause);
    if (!cause.empty()) {
      log::Warn("requests are not admitted", {{"why", cause}});
    }
  }

  const probes::SyncSays says{.present = page_.problem().empty(),
                              .synced = page_.synced() && !awaits_peers && !lacks_revocations_,
                              .ok_until_ns = page_.sync_ok_until(),
                              .unstored = page_.unstored(),
                              .leaf = page_.leaf(),
                              .outlasts_hubs = page_.outlasts_hubs()};
  const exchange::Admission admission = sync_gate_.Look(says, rolepage::BoottimeNs());
  limits_.SetRole(sync_gate_.leaf(), /*serving=*/admission != exchange::Admission::kUnsynced);
  const bool is_starting = sync_gate_.waiting() && uv::Loop::Now() - started_ < kUsualFirstSync;
  if (!is_starting && std::exchange(admission_, admission) != admission) {
    admission == exchange::Admission::kOpen
        ? log::Info("requests are admitted")
        : log::Warn("requests are not admitted", {{"why", probes::WhyNot(admission, sync_gate_.unstored())}});
  }
  ops_.SetAdmission(admission, sync_gate_.stale(), sync_gate_.unstored());
}

void RoleWiring::PublishRolePage() {
  uint64_t seq = ~uint64_t{0};
  int64_t in_flight = 0;
  bool one_epoch = true;
  const uint64_t epoch = workers_.first().applied_epoch();
  for (const auto& worker : workers_.all()) {
    seq = std::min(seq, worker->applied_seq());
    one_epoch = one_epoch && worker->applied_epoch() == epoch;
    in_flight += worker->in_flight();
  }
  page_.SetTick(rolepage::BoottimeNs());
  if (one_epoch) {  // otherwise a loop has not adopted the new epoch yet, and the older pair stays
    page_.SetApplied({.epoch = epoch, .seq = seq});
  }
  page_.SetInFlight(static_cast<uint64_t>(std::max<int64_t>(in_flight, 0)));
  ops_.SetCordoned(page_.CordonInEffect(rolepage::BoottimeNs()));
  page_.SetReady(ops_.Answer("/readyz", uv::Loop::Now()).status == 200);
}

// A page that does not match counts as absent. The control plane writes it again when it starts.
void RoleWiring::WatchRolePage(ProcessMetrics& metrics) {
  const std::string_view problem = page_.problem();
  if (problem == page_problem_) {
    return;
  }
  page_problem_ = problem;
  if (problem.empty()) {
    log::Info("the role page is valid again");
  } else {
    metrics.CountRolePageProblem();
    log::Warn("the role page is invalid; traffic continues", {{"why", problem}});
  }
}

// Called from any thread.
probes::Role RoleWiring::RoleNow() const {
  probes::Role role;
  role.clustered = cluster_.enabled;
  role.gated = NeedsLease(cluster_);
  role.open = page_.HoldsLease(rolepage::BoottimeNs());
  role.stands_in = page_.StandsIn(rolepage::BoottimeNs());
  if (const auto leader = page_.leader(); leader.has_value()) {
    role.term = leader->term;
    role.leader_id = leader->node_id;
    role.leader_address = leader->address;
  }
  role.diversion = DiversionReason(page_.diversion(rolepage::BoottimeNs()));
  return role;
}

}  // namespace aurora::server
