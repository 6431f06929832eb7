// UsageKeeper: keeps what the other nodes have served, so that sums stay right when one is down or removed.
// Source: docs/usage.md#nodes-that-do-not-answer; controlplane/admin/usage/totals.h.
// Thread: Look on one; the others, and all work with the file, on the worker's. Bounds: those of Totals.
// Errors: a node that does not answer, or whose version does not know the question, is asked again the next time. If
// the file cannot be opened, sums lack such nodes, and say so.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/usage/totals.h"
#include "controlplane/admin/usage/worker.h"

namespace aurora::admin {

class UsageKeeper {
 public:
  UsageKeeper(const Deps& deps, traffic::Worker& worker) : deps_(deps), worker_(worker) {}

  // Counts what this node has served, then asks all others. Returns at once; does nothing while an earlier call is at
  // work.
  void Look();
  void Prune();
  // The costs of past requests have changed.
  void CountAnew() { anew_ = true; }

  absl::StatusOr<v1::UsageTotalsResponse> Answer(const v1::UsageTotalsRequest& request);
  void AddMissing(const v1::GetUsageSummaryRequest& request, v1::GetUsageSummaryResponse* all);

 private:
  absl::StatusOr<traffic::Totals*> Opened();
  absl::Status CountOwn();
  void Ask();
  void Learn(const PeerAnswers& answers);

  const Deps& deps_;
  traffic::Worker& worker_;
  std::atomic<bool> busy_{false};
  std::atomic<bool> anew_{false};
  std::unique_ptr<traffic::Totals> totals_;  // used on the worker's thread; null until the store is open
};

}  // namespace aurora::admin
