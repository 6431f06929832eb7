// BodyWiring: the memory budget of bodies in flight and of the side threads, shared by all loops. It also sets the
// allocator's thresholds for the whole process.
// Thread: the main thread. Units: bytes. Errors: none.
#pragma once

#include <memory>

#include "dataplane/base/memory/body_budget.h"
#include "dataplane/server/downstream/worker.h"
#include "shared/config/config.h"

namespace aurora::server {

class BodyWiring {
 public:
  explicit BodyWiring(const config::Server& server);

  void Wire(Worker::Options& worker) const;
  const std::shared_ptr<memory::BodyBudget>& budget() const { return budget_; }

 private:
  std::shared_ptr<memory::BodyBudget> budget_;
  std::shared_ptr<loop::WorkMemory> work_memory_;
};

}  // namespace aurora::server
