#include "dataplane/main/workers.h"

#include <utility>

namespace aurora::server {

void Workers::Add(Worker::Options options) {
  options.metrics = metrics_.emplace_back(std::make_shared<loop::LoopMetrics>());
  all_.push_back(std::make_unique<Worker>(std::move(options)));
}

void Workers::Register(metrics::Registry& registry) {
  source_ = std::make_shared<loop::MetricsSource>(metrics_);
  registry.Add(source_);
}

void Workers::Hear(const health::Hint& hint) const {
  for (const auto& worker : all_) {
    worker->Hear(hint);
  }
}

void Workers::HearFromNode(const health::Hint& hint) {
  const std::lock_guard lock(mutex_);
  if (accepts_node_hints_) {
    Hear(hint);
  }
}

void Workers::AcceptNodeHints(bool accept) {
  const std::lock_guard lock(mutex_);
  accepts_node_hints_ = accept;
}

}  // namespace aurora::server
