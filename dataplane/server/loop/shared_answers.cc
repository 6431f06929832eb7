#include "dataplane/server/loop/shared_answers.h"

#include <utility>

namespace aurora::loop {
namespace {

// So that no answer takes the place of nearly all others.
constexpr size_t kAnswersAtLeast = 8;

}  // namespace

SharedAnswers::SharedAnswers(const cache::Lru::Options& options, cache::Readers readers)
    : rules_{.answer_bytes_max = options.bytes_max / kAnswersAtLeast, .readers = readers}, answers_(options) {}

std::shared_ptr<const cache::Answer> SharedAnswers::Find(const cache::Key& key, Instant now, Duration age_max) {
  cache::Lru::Gone gone;  // freed after the lock
  const std::lock_guard lock(mutex_);
  return answers_.Find(key, now, age_max, gone);
}

void SharedAnswers::Keep(const cache::Key& key, std::shared_ptr<const cache::Answer> answer) {
  cache::Lru::Gone gone;
  const std::lock_guard lock(mutex_);
  answers_.Keep(key, std::move(answer), gone);
}

void SharedAnswers::Clear() {
  cache::Lru::Gone gone;
  const std::lock_guard lock(mutex_);
  answers_.Clear(gone);
}

void SharedAnswers::CollectInto(metrics::Families& families) const {
  const std::lock_guard lock(mutex_);
  families.Gauge("aurora_cache_answers", "Responses in the cache.", {}, static_cast<double>(answers_.size()));
  families.Gauge("aurora_cache_bytes", "Memory used by cached responses.", {}, static_cast<double>(answers_.bytes()));
  families.Counter("aurora_cache_evictions_total", "Responses evicted from the cache.", {},
                   static_cast<double>(answers_.evicted()));
}

}  // namespace aurora::loop
