#include "dataplane/base/types/charge.h"

#include <string>

namespace aurora::model {

Charge ChargeOf(const Catalog& catalog, const Facts* facts, const Bill& bill) {
  if (bill.failed && bill.tokens->input == 0 && bill.tokens->output == 0) {
    return {};
  }
  if (const Price* stored = FindPrice(catalog.prices, bill.provider, bill.model, bill.began_s); stored != nullptr) {
    return {CostSource::kStored, CostOf(*stored, *bill.tokens)};
  }
  if (bill.tokens->charged_nano_usd > 0) {
    return {CostSource::kProvider, bill.tokens->charged_nano_usd};
  }
  const Price* listed = facts == nullptr ? nullptr : InForce(facts->prices, bill.began_s);
  return listed == nullptr ? Charge{} : Charge{CostSource::kCatalog, CostOf(*listed, *bill.tokens)};
}

const Price* PriceOf(const Catalog& catalog, const Facts* facts, std::string_view provider, std::string_view model,
                     int64_t unix_s) {
  const Price* stored = FindPrice(catalog.prices, provider, model, unix_s);
  return stored != nullptr || facts == nullptr ? stored : InForce(facts->prices, unix_s);
}

int64_t TypicalCost(const Price* price, ProviderType type) {
  constexpr int64_t kInput = 3000;
  constexpr int64_t kOutput = 1000;
  if (price == nullptr) {
    return IsOwnMachine(type) ? 0 : kCostMax;
  }
  return CostOf(*price, {.input = kInput, .output = kOutput});
}

const CountedLimit* FindBudget(const Snapshot& snapshot, std::string_view key_id, std::string_view user_path,
                               bool rejecting) {
  const auto find = [rejecting](const StringMap<CountedLimits>& table, std::string_view name) -> const CountedLimit* {
    if (const auto limits = table.find(name); limits != table.end()) {
      for (const CountedLimit& limit : limits->second) {
        if (limit.unit == LimitUnit::kMicroUsd && (limit.reject_unpriced || !rejecting)) {
          return &limit;
        }
      }
    }
    return nullptr;
  };
  if (snapshot.shared_limits == nullptr) {
    return nullptr;
  }
  const CountedLimit* budget = find(snapshot.shared_limits->by_key, key_id);
  for (std::string_view path = user_path; budget == nullptr && !path.empty(); path = ParentPath(path)) {
    budget = find(snapshot.shared_limits->by_path, path);
  }
  return budget;
}

bool IsUnpriced(const Catalog& catalog, const Provider& provider, std::string_view model, int64_t unix_s) {
  return !IsOwnMachine(provider.type) &&
         PriceOf(catalog, FactsOf(catalog, provider.name, model), provider.name, model, unix_s) == nullptr;
}

const Facts* FactsOf(const Catalog& catalog, std::string_view provider, std::string_view name) {
  const auto found = catalog.model_by_qualified_name.find(std::string(provider).append("/").append(name));
  if (found != catalog.model_by_qualified_name.end()) {
    return catalog.models[found->second].facts.get();
  }
  const auto owner = catalog.provider_by_name.find(provider);
  return catalog.facts == nullptr || owner == catalog.provider_by_name.end()
             ? nullptr
             : catalog.facts->Find(catalog.providers[owner->second], name).get();  // the index keeps it
}

}  // namespace aurora::model
