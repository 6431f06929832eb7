#include "dataplane/main/role_wiring.h"

#include <algorithm>
#include <utility>

#include "shared/log/log.h"

namespace aurora::server {

RoleWiring::RoleWiring(const config::Config& config, rolepage::DataPage& page, const Workers& workers, probes::Ops& ops,
                       limits::Driver& limits, uv::Mailbox& mailbox)
    : page_(page), workers_(workers), ops_(ops), limits_(limits), mailbox_(mailbox), watch_(config, page, ops) {}

void RoleWiring::Wire(Worker::Options& worker) {
  worker.on_tick = [this](size_t i) { page_.CopyCloseSeq(i); };
  // If the mailbox is full, the next tick publishes it.
  worker.on_applied = [this] { (void)mailbox_.Post([this] { PublishRolePage(); }); };
  worker.term = [this] { return page_.term(); };
}

void RoleWiring::WatchSync(bool awaits_peers) {
  watch_.WatchSync(awaits_peers);
  limits_.SetRole(watch_.leaf(), /*serving=*/ops_.admission() != exchange::Admission::kUnsynced);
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
  if (one_epoch) {  // otherwise a loop has not adopted the new epoch yet, and the older pair stays
    page_.SetApplied({.epoch = epoch, .seq = seq});
  }
  page_.SetInFlight(static_cast<uint64_t>(std::max<int64_t>(in_flight, 0)));
  watch_.PublishReadiness();
}

void RoleWiring::WakeLoopsAtChange() {
  const std::tuple role(page_.close_seq(), ops_.admission(), ops_.cordoned());
  if (std::exchange(loops_know_, role) == role) {
    return;
  }
  for (const auto& worker : workers_.all()) {
    worker->TickIfResting();
  }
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

}  // namespace aurora::server
