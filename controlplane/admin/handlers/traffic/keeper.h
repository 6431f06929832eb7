// UsageKeeper: keeps what the other nodes have served, so that sums stay right when one is down or gone.
// Source: controlplane/admin/usage/totals.h.
// Thread: Prune and CountAnew on any; the others, and all work with the file, on the worker's. Bounds: those of Totals.
// Errors: those of Fetcher. If the file cannot be opened, sums lack absent nodes, and say so.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "controlplane/admin/handlers/fetcher.h"
#include "controlplane/admin/usage/totals.h"

namespace aurora::admin {

class UsageKeeper final : public Fetcher {
 public:
  UsageKeeper(const Deps& deps, traffic::Worker& worker) : Fetcher(deps, worker, "UsageTotals") {}

  void Prune();
  // The costs of past requests have changed.
  void CountAnew() { anew_ = true; }

  absl::StatusOr<v1::UsageTotalsResponse> Answer(const v1::UsageTotalsRequest& request);
  void AddMissing(const v1::GetUsageSummaryRequest& request, v1::GetUsageSummaryResponse* all);

 private:
  absl::StatusOr<std::string> Request(bool all) override;
  absl::StatusOr<bool> Store(const std::string& response) override;
  absl::StatusOr<traffic::Totals*> Opened();
  // Opened, with what this node has served until now.
  absl::StatusOr<traffic::Totals*> Counted();
  absl::Status CountOwn(traffic::Totals& totals);

  std::atomic<bool> anew_{false};
  int64_t counted_ms_ = 0;
  std::unique_ptr<traffic::Totals> totals_;  // null until the store is open
};

}  // namespace aurora::admin
