// SharedAnswers: the response cache of the process. All loops share one, because the kernel spreads a client's
// connections over the loops: with one cache for each loop, the second of two equal requests would often miss.
// Thread: any. The lock is held for a look-up, never while bytes are copied or freed. Bounds: Options.
#pragma once

#include <memory>
#include <mutex>

#include "dataplane/cache/lru.h"
#include "shared/metrics/metrics.h"

namespace aurora::loop {

class SharedAnswers final : public cache::Answers, public metrics::Source {
 public:
  SharedAnswers(const cache::Lru::Options& options, cache::Readers readers);

  const cache::Rules& rules() const override { return rules_; }
  std::shared_ptr<const cache::Answer> Find(const cache::Key& key, Instant now, Duration age_max) override;
  void Keep(const cache::Key& key, std::shared_ptr<const cache::Answer> answer) override;
  void Clear();

 private:
  void CollectInto(metrics::Families& families) const override;

  const cache::Rules rules_;
  mutable std::mutex mutex_;
  cache::Lru answers_;  // guarded by mutex_
};

}  // namespace aurora::loop
