// ErasureKeeper: has the data plane and the bucket carry out each erasure that this node learns of, from its store or
// from a call. Source: docs/internals/erasure.md. Thread: that of service::Service; Handle on any.
// Errors: what has failed is repeated at each tick, and is the `obstacle` of a response.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "aurora/v1/erasure.pb.h"
#include "controlplane/service/service.h"
#include "shared/erasure/selection.h"

namespace aurora::admin {

class ErasureKeeper final : public service::Service {
 public:
  explicit ErasureKeeper(const service::Deps& deps);

  void Start(peers::Dispatcher& calls) override;
  void Tick(int64_t now_ms) override;
  void Stop() override;

  // Counts, or begins the erasures and waits about a second for their end.
  void Handle(const v1::ErasureCall& call, const Reply<v1::ErasureProgress>& reply);

 private:
  using SharedSelection = std::shared_ptr<const erasure::Selection>;
  struct Stored;

  // These run on `worker_`.
  void Learn(const erasure::Selection& erasures);
  v1::ErasureProgress Await(const erasure::Selection& erasures);
  // Returns the progress of all erasures.
  v1::ErasureProgress Advance();
  absl::Status AdvanceInOwnLog();

  const service::Deps& deps_;
  const std::shared_ptr<Stored> stored_;  // The store's thread fills it.
  std::atomic<bool> is_step_waiting_ = false;

  // Only `worker_` uses these.
  SharedSelection all_ = std::make_shared<erasure::Selection>();
  SharedSelection in_own_log_ = all_;  // those that are finished there
  service::Interval recheck_{Duration::Seconds(60)};
  std::string last_obstacle_;

  const std::unique_ptr<service::Executor> worker_ = deps_.new_executor(16, service::Priority::kNormal);
  const std::unique_ptr<service::Executor> counter_ = deps_.new_executor(4, service::Priority::kNormal);
};

}  // namespace aurora::admin
