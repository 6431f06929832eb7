#include "dataplane/cache/lru.h"

#include <utility>

namespace aurora::cache {

void Lru::Remove(Entries::iterator entry, Gone& gone) {
  bytes_ -= entry->answer->bytes();
  gone.push_back(std::move(entry->answer));
  index_.erase(entry->key);
  entries_.erase(entry);
}

std::shared_ptr<const Answer> Lru::Find(const Key& key, Instant now, Duration age_max, Gone& gone) {
  const auto found = index_.find(key);
  if (found == index_.end()) {
    return nullptr;
  }
  const Duration age = now - found->second->answer->made;
  if (age >= options_.ttl) {
    Remove(found->second, gone);
    return nullptr;
  }
  if (age > age_max) {
    return nullptr;  // other callers may still take it
  }
  entries_.splice(entries_.begin(), entries_, found->second);
  return found->second->answer;
}

void Lru::Clear(Gone& gone) {
  while (!entries_.empty()) {
    Remove(entries_.begin(), gone);
  }
}

void Lru::Keep(const Key& key, std::shared_ptr<const Answer> answer, Gone& gone) {
  if (const auto known = index_.find(key); known != index_.end()) {
    Remove(known->second, gone);
  }
  const size_t size = answer->bytes();
  if (size > options_.bytes_max) {
    return;
  }
  while (bytes_ + size > options_.bytes_max) {
    Remove(std::prev(entries_.end()), gone);
    ++evicted_;
  }
  bytes_ += size;
  entries_.push_front({key, std::move(answer)});
  index_.emplace(key, entries_.begin());
}

}  // namespace aurora::cache
