#include "dataplane/proxy/exchange/attempts/correction_memory.h"

namespace aurora::exchange {

std::vector<dialect::Correction> CorrectionTable::Recall(uint64_t scope, Instant now) const {
  std::vector<dialect::Correction> corrections;
  if (const auto found = scopes_.find(scope); found != scopes_.end()) {
    for (const Entry& entry : found->second.entries) {
      if (now < entry.expires) {
        corrections.push_back(entry.correction);
      }
    }
  }
  return corrections;
}

void CorrectionTable::Remember(uint64_t scope, const dialect::Correction& correction, Instant now) {
  const auto [found, is_new] = scopes_.try_emplace(scope);
  if (!is_new) {
    by_age_.erase(found->second.place);
  }
  found->second.place = by_age_.insert(by_age_.end(), scope);

  std::vector<Entry>& entries = found->second.entries;
  std::erase_if(entries, [&](const Entry& entry) { return entry.expires <= now || entry.correction == correction; });
  if (entries.size() == kPerScopeMax) {
    entries.erase(entries.begin());
  }
  entries.push_back({correction, now + kLifetime});

  if (scopes_.size() > kScopesMax) {
    scopes_.erase(by_age_.front());
    by_age_.pop_front();
  }
}

}  // namespace aurora::exchange
