// DerivedPrices: remembers the prices that were computed from those of one Catalog (effective_price.h), so that only
// the first request for a model computes and allocates its price. Thread: any; entries are only added, without a lock.
// Bounds: the keys consist of a Catalog's prices and multipliers, so clients cannot invent any. Always: an entry stays
// in place until the table is destroyed or assigned to.
#pragma once

#include <array>
#include <atomic>

#include "dataplane/base/types/price.h"

namespace aurora::model {

class DerivedPrices {
 public:
  struct Key {
    const Price* price = nullptr;
    const Price* ratios = nullptr;  // the price that supplies what `price` omits; may be null
    double multiplier = 1;          // of all rates
    double token_multiplier = 1;    // of the rates of tokens, in addition

    bool operator==(const Key&) const = default;
  };

  DerivedPrices() = default;
  // A copy is empty, because the keys point into the original's Catalog.
  DerivedPrices(const DerivedPrices& /*other*/) {}
  DerivedPrices& operator=(const DerivedPrices& other);
  ~DerivedPrices() { Clear(); }

  const Price& Get(const Key& key, Price (*derive)(const Key&)) const;

 private:
  struct Entry;

  void Clear();

  mutable std::array<std::atomic<const Entry*>, 256> buckets_{};
};

}  // namespace aurora::model
