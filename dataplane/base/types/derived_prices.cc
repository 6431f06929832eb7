#include "dataplane/base/types/derived_prices.h"

#include <memory>

#include "absl/hash/hash.h"

namespace aurora::model {

struct DerivedPrices::Entry {
  Key key;
  Price price;
  const Entry* next = nullptr;
};

DerivedPrices& DerivedPrices::operator=(const DerivedPrices& other) {
  if (this != &other) {
    Clear();
  }
  return *this;
}

const Price& DerivedPrices::Get(const Key& key, Price (*derive)(const Key&)) const {
  std::atomic<const Entry*>& bucket = buckets_[absl::HashOf(key.price, key.ratios) % buckets_.size()];
  const Entry* const first = bucket.load(std::memory_order_acquire);
  for (const Entry* entry = first; entry != nullptr; entry = entry->next) {
    if (entry->key == key) {
      return entry->price;
    }
  }

  // Two threads may add the same key at once. Both entries are right.
  auto added = std::make_unique<Entry>(key, derive(key), first);
  while (!bucket.compare_exchange_weak(added->next, added.get(), std::memory_order_acq_rel)) {
  }
  return added.release()->price;
}

void DerivedPrices::Clear() {
  for (std::atomic<const Entry*>& bucket : buckets_) {
    for (const Entry* entry = bucket.exchange(nullptr); entry != nullptr;) {
      const std::unique_ptr<const Entry> owned(entry);
      entry = owned->next;
    }
  }
}

}  // namespace aurora::model
