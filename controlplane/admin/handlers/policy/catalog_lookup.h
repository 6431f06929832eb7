// CatalogLookup: what the model catalog says of a model, from the stored lists and the built-in ones.
// Source: docs/reference/pricing.md. Thread: that of the reader, which it must not outlive. Errors: those of the store.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/policy/store/reader.h"
#include "shared/config/provider.h"

namespace aurora::admin {

class CatalogLookup {
 public:
  // `own_providers`: those of the node's settings.
  static absl::StatusOr<CatalogLookup> Read(store::Reader& reader,
                                            std::span<const config::ProviderConfig> own_providers);

  // The entries of this name, which is MODEL or SERVICE/MODEL, or else that of AtProvider.
  std::vector<v1::CatalogMatch> Named(std::string_view name) const;
  // The entries by which the data plane prices what the selector of a Pricing names.
  std::vector<v1::CatalogMatch> OfSelector(std::string_view selector) const;

 private:
  CatalogLookup(store::Reader& reader, std::span<const config::ProviderConfig> own_providers)
      : reader_(&reader), own_providers_(own_providers) {}

  std::optional<v1::CatalogMatch> InService(std::string_view service, std::string_view id) const;
  std::optional<provider::Type> TypeOfProvider(std::string_view name) const;
  std::optional<v1::CatalogMatch> AtProvider(std::string_view name) const;

  store::Reader* reader_;
  std::span<const config::ProviderConfig> own_providers_;
  std::vector<v1::CatalogSpec> stored_;
};

}  // namespace aurora::admin
