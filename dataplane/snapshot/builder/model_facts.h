// ModelFacts: finds what the model catalog knows of each model. Source: the catalog in the binary
// (shared/catalog/catalog.h) and the stored Catalogs, which replace its lists. Thread: the reader thread.
// Memory: the lists of the services that were asked for. Errors: a list that cannot be read counts as empty.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "dataplane/base/types/facts.h"
#include "dataplane/base/types/types.h"
#include "shared/base/string_map.h"

namespace aurora::snapshot {

class ModelFacts {
 public:
  // `spec`: an aurora.v1.CatalogSpec; absent = nothing is stored.
  void Apply(std::string_view service, std::optional<std::string_view> spec);
  void Clear();

  // Null: the catalog does not know the model.
  std::shared_ptr<const model::Facts> Find(const model::Provider& provider, const model::Model& model);

 private:
  using Service = StringMap<std::shared_ptr<const model::Facts>>;  // by the service's name of the model

  const Service& Load(const std::string& service);

  StringMap<std::string> stored_;
  StringMap<Service> loaded_;
};

}  // namespace aurora::snapshot
