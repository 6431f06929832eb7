// ModelFacts: finds what the model catalog knows of each model. Source: the catalog in the binary
// (shared/catalog/catalog.h) and the stored Catalogs, which add to its lists. Thread: the reader thread; an index is
// immutable. Memory: the lists in which the providers' models can be. Errors: a list that cannot be read counts as
// empty.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "dataplane/base/types/facts.h"
#include "dataplane/base/types/types.h"
#include "shared/base/string_map.h"

namespace aurora::snapshot {

class ModelFacts {
 public:
  struct Service;  // one list of the catalog

  enum class Lists : uint8_t { kBuiltInAndStored, kOnlyStored };
  ModelFacts() = default;
  explicit ModelFacts(Lists lists) : lists_(lists) {}

  // `spec`: an aurora.v1.CatalogSpec; absent = nothing is stored.
  void Apply(std::string_view service, std::optional<std::string_view> spec);
  void Clear();

  // Knows every model of these providers that the catalog has, whether they list it or not, and estimates the
  // prices of their relatives.
  std::shared_ptr<const model::FactsIndex> IndexFor(std::span<const model::Provider> providers);

 private:
  std::shared_ptr<const Service> Load(const std::string& service);

  Lists lists_ = Lists::kBuiltInAndStored;
  StringMap<std::string> stored_;
  StringMap<std::shared_ptr<const Service>> loaded_;
};

}  // namespace aurora::snapshot
