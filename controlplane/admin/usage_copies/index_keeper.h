// IndexKeeper: updates the index of the request log on a thread of its own, so that queries do not wait for a backlog.
// Source: docs/internals/request-log.md. Thread: Tick and Stop on one. Errors: logged once, and retried.
#pragma once

#include <atomic>
#include <cstdint>

#include "absl/status/status.h"
#include "controlplane/admin/usage/index/indexer.h"
#include "controlplane/service/service.h"

namespace aurora::admin {

class IndexKeeper final : public service::Service {
 public:
  explicit IndexKeeper(const service::Deps& deps) : deps_(deps) {}

  void Tick(int64_t now_ms) override;
  void Stop() override { worker_->Stop(); }

 private:
  bool IsIdle() const;
  void Step();

  const service::Deps& deps_;
  service::Interval update_{Duration::Seconds(10)};
  service::Interval idle_update_{Duration::Seconds(3600)};
  std::atomic<bool> is_current_ = false;  // The last step has found nothing to do.
  std::atomic<bool> is_waiting_ = false;  // It has waited for a repricing or an erasure, so the next one follows soon.
  absl::Status last_status_;              // on the worker's thread
  traffic::Rewrites rewrites_;            // likewise
  const std::unique_ptr<service::Executor> worker_ = deps_.new_executor(1, service::Priority::kIndexing);
};

}  // namespace aurora::admin
