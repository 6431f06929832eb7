// RetirementWatch: finds who still calls the models that retire, for their list, the node's status and the event
// model_retiring. Source: docs/reference/retirements.md. Thread: Tick on one; the others on any, and they reply on any.
// Errors: a look that fails is repeated at the next turn.
// Always: a node reports a model once at each of its stages. Each hub does so, and webhooks send the first report.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "controlplane/admin/handlers/deps.h"
#include "controlplane/service/interval.h"

namespace aurora::admin {

class RetirementWatch {
 public:
  explicit RetirementWatch(const Deps& deps) : deps_(deps) {}

  void Tick(int64_t now_ms);
  // Reads the usage of all nodes.
  void List(int32_t days, bool all, const Reply<v1::ListRetiringModelsResponse>& reply);
  // The texts for the status, by the present policy and the callers that the last look has found.
  void Warnings(const std::function<void(std::vector<std::string>)>& done);

  struct Calls;

 private:
  void FindCallers(const std::shared_ptr<Calls>& calls, const v1::ListRetiringModelsResponse& list,
                   const Reply<v1::ListRetiringModelsResponse>& reply);
  void ReportNew(const v1::ListRetiringModelsResponse& list);

  const Deps& deps_;
  service::Interval look_{Duration::Seconds(300), /*first_after=*/Duration::Seconds(5)};
  service::Interval look_for_status_{Duration::Seconds(30)};
  std::atomic<bool> is_status_read_ = false;
  std::mutex mutex_;
  std::shared_ptr<const Calls> calls_;  // guarded by mutex_; null before the first look
};

}  // namespace aurora::admin
