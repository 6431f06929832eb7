// Workers: the event loops that serve traffic, and their metrics.
// Thread: the main thread adds and destroys them. In between the list does not change, so any thread may read it.
// Errors: none. Always: no hint of another node reaches a loop while the list changes.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "dataplane/server/downstream/worker.h"
#include "shared/metrics/metrics.h"

namespace aurora::server {

class Workers {
 public:
  void Add(Worker::Options options);
  // Call this once, after the last Add.
  void Register(metrics::Registry& registry);
  void Clear() { all_.clear(); }

  const std::vector<std::unique_ptr<Worker>>& all() const { return all_; }
  Worker& first() const { return *all_.front(); }
  // After Register.
  loop::MetricsSource& source() const { return *source_; }

  // Passes on what one loop has found out about a provider.
  void Hear(const health::Hint& hint) const;
  // The same for a hint of another node, which can arrive at any time. It is dropped unless such hints are accepted.
  void HearFromNode(const health::Hint& hint);
  void AcceptNodeHints(bool accept);

 private:
  std::vector<std::shared_ptr<loop::LoopMetrics>> metrics_;
  std::shared_ptr<loop::MetricsSource> source_;
  std::vector<std::unique_ptr<Worker>> all_;
  std::mutex mutex_;
  bool accepts_node_hints_ = false;  // guarded by mutex_
};

}  // namespace aurora::server
