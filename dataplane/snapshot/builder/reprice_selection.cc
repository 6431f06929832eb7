#include "dataplane/snapshot/builder/reprice_selection.h"

#include <optional>
#include <utility>

#include "dataplane/base/types/charge.h"
#include "dataplane/base/types/deployments.h"
#include "shared/catalog/catalog.h"
#include "shared/schema/reprice_selectors.h"

namespace aurora::snapshot {
namespace {

bool HasCostSource(const schema::UsageRow& row, model::CostSource source) {
  return row.cost_source == static_cast<int64_t>(source);
}

int64_t StartSecondOf(const schema::UsageRow& row) {
  return row.started_at_us / 1'000'000;
}

bool IsSelected(const StringSet& selectors, const schema::UsageRow& row) {
  if (selectors.empty() || selectors.contains("/")) {
    return !selectors.empty();
  }
  const std::string provider = std::string(row.provider) + "/";
  const auto names = [&](std::string_view name) {
    return selectors.contains(name) || selectors.contains(provider + std::string(name));
  };
  return names(row.model) || names(row.operation) || selectors.contains(provider);
}

}  // namespace

RepriceSelection::RepriceSelection(std::shared_ptr<const model::Catalog> catalog,
                                   const std::vector<std::string>& selectors)
    : catalog_(std::move(catalog)) {
  if (selectors.empty()) {
    selectors_.insert("/");
  }
  for (const std::string& selector : selectors) {
    if (selector.starts_with(schema::kPricedByCatalog)) {
      catalogs_.insert(selector.substr(schema::kPricedByCatalog.size()));
    } else if (selector.starts_with(schema::kPricedLater)) {
      priced_later_.insert(selector.substr(schema::kPricedLater.size()));
    } else {
      selectors_.insert(selector);
    }
  }
}

bool RepriceSelection::Covers(const schema::UsageRow& row) {
  const bool selected =
      IsSelected(selectors_, row) || (IsSelected(priced_later_, row) && TookLaterPrice(row)) || DependsOnCatalogs(row);
  return selected && CanBeRepriced(row);
}

bool RepriceSelection::HasStoredPrice(const schema::UsageRow& row) const {
  return model::FindPrice(catalog_->prices, row.provider, row.model, StartSecondOf(row)) != nullptr;
}

// Repricing gives a later price only to an operation, or to a model that had none when the request began.
bool RepriceSelection::TookLaterPrice(const schema::UsageRow& row) const {
  if (!HasCostSource(row, model::CostSource::kStored)) {
    return false;
  }
  if (!row.operation.empty()) {
    return model::PriceOfOperation(*catalog_, row.provider, row.operation, StartSecondOf(row)) == nullptr;
  }
  const model::Facts* const facts = model::FactsOfRequest(*catalog_, row.provider, row.model, row.response_model);
  const bool is_listed =
      facts != nullptr && facts->estimated_from.empty() && model::InForce(facts->prices, StartSecondOf(row)) != nullptr;
  return !is_listed && !HasStoredPrice(row);
}

bool RepriceSelection::DependsOnCatalogs(const schema::UsageRow& row) {
  const model::Provider* const provider = catalogs_.empty() ? nullptr : model::ProviderNamed(*catalog_, row.provider);
  if (provider == nullptr) {
    return false;
  }
  // A stored price takes its omitted rates from the catalog, but one that was deleted cannot be applied again.
  if (HasCostSource(row, model::CostSource::kStored) && !HasStoredPrice(row)) {
    return false;
  }
  return IsLookedUpInCatalogs(*provider, row.model);
}

// Whether the search for this model reaches one of the selected lists before a built-in list has its price.
bool RepriceSelection::IsLookedUpInCatalogs(const model::Provider& provider, std::string_view name) {
  const provider::TypeInfo& type = provider::InfoOf(provider.type);
  if (provider.self_hosted() && !type.self_hosted) {
    return catalogs_.contains(provider.name);  // Vendors' prices do not apply to it.
  }

  const auto [known, is_new] = looked_up_.try_emplace(provider.name + "/" + std::string(name), false);
  if (!is_new) {
    return known->second;
  }
  for (const catalog::Place& place : catalog::PlacesOf(provider.name, type.name, name)) {
    if (catalogs_.contains(place.service)) {
      known->second = true;
      break;
    }
    const std::optional<v1::CatalogModel> listed = catalog::BuiltInModel(place.service, place.model);
    if (listed && !listed->prices().empty()) {
      break;
    }
  }
  return known->second;
}

// The catalog finds a model through its provider, so the request of a deleted provider would lose its cost.
bool RepriceSelection::CanBeRepriced(const schema::UsageRow& row) const {
  return catalog_->provider_by_name.contains(row.provider) || HasCostSource(row, model::CostSource::kStored) ||
         (row.cost_nano_usd == 0 && !HasCostSource(row, model::CostSource::kProvider)) || HasStoredPrice(row);
}

}  // namespace aurora::snapshot
