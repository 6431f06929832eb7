// CacheWiring: the responses that all loops share in memory: the response cache, and the stored responses of
// /v1/responses, which other nodes read through the control plane.
// Thread: the main thread; both stores have their own locks. Bounds: cache.max_bytes and server.kept_responses_bytes; 0
// turns a store off.
#pragma once

#include <memory>

#include "dataplane/main/control_calls.h"
#include "dataplane/server/downstream/response_store.h"
#include "dataplane/server/downstream/worker.h"
#include "dataplane/server/loop/shared_answers.h"
#include "shared/config/config.h"
#include "shared/metrics/metrics.h"

namespace aurora::erasure {
class Selection;
}

namespace aurora::server {

class CacheWiring {
 public:
  CacheWiring(const config::Config& config, metrics::Registry& registry, ControlCalls& calls);

  void Wire(Worker::Options& worker) const;
  // Forgets the stored responses of these people, and all cached ones, which do not show whose they are.
  void Erase(const erasure::Selection& erasures) const;

 private:
  void ServeResponsePage(const DataPlaneCall& call, const channel::Reply& reply) const;

  const std::unique_ptr<SharedStore> responses_;  // null: off
  std::shared_ptr<loop::SharedAnswers> cache_;    // null: off
};

}  // namespace aurora::server
