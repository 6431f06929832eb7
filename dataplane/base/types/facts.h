// Facts: what the model catalog knows of a model (docs/reference/pricing.md). Source: aurora.v1.CatalogModel.
// Thread: immutable. Snapshots share the facts of models that did not change.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/price.h"

namespace aurora::model {

struct Facts {
  int64_t context_window = 0;                 // tokens of the largest input; 0 = unknown
  int64_t output_max = 0;                     // tokens of the largest answer; 0 = unknown
  std::vector<std::string> input_modalities;  // "text", "image" and so on; empty = unknown
  std::vector<std::string> output_modalities;
  std::vector<std::string> reasoning_levels;  // "low", "medium" and so on; empty: it does not reason, or unknown
  Versions prices;                            // of the provider; empty = unknown
  std::string estimated_from = {};            // the model that `prices` are taken from; "": they are its own
};

// The prices of the models in the middle of one list of the catalog.
struct MedianPrices {
  Price generation;
  Price embedding;
};

// Finds the facts of a model by its name at a provider.
class FactsIndex {
 public:
  virtual ~FactsIndex() = default;
  // Null: the catalog has neither the model nor an estimate of its price.
  virtual std::shared_ptr<const Facts> Find(const Provider& provider, std::string_view name) const = 0;
  virtual const MedianPrices& MediansOf(const Provider& provider) const = 0;
};

}  // namespace aurora::model
