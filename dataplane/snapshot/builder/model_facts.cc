#include "dataplane/snapshot/builder/model_facts.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "aurora/v1/policy.pb.h"
#include "dataplane/snapshot/builder/convert.h"
#include "dataplane/snapshot/builder/median_prices.h"
#include "shared/catalog/catalog.h"
#include "shared/catalog/lineage.h"

namespace aurora::snapshot {

struct ModelFacts::Service {
  // A model whose price can be the estimate for another one.
  struct Relative {
    catalog::Lineage lineage;
    int64_t cost = 0;  // of one input and one output token
    std::shared_ptr<const model::Facts> estimate;
  };

  StringMap<std::shared_ptr<const model::Facts>> models;  // by the service's name of the model
  std::map<std::string_view, std::vector<Relative>> families;
};

namespace {

template <class Words>
std::vector<std::string> TextOr(const Words& words, std::initializer_list<std::string> otherwise) {
  return words.empty() ? std::vector<std::string>(otherwise) : std::vector<std::string>(words.begin(), words.end());
}

std::shared_ptr<const model::Facts> FactsOf(const v1::CatalogModel& from) {
  auto facts = std::make_shared<model::Facts>();
  facts->context_window = from.context_window();
  facts->output_max = from.max_output_tokens();
  facts->input_modalities = TextOr(from.input_modalities(), {"text"});
  facts->output_modalities = TextOr(from.output_modalities(), {"text"});
  facts->reasoning_levels = TextOr(from.reasoning_levels(), {});
  for (const v1::PricingSpec& price : from.prices()) {
    facts->prices.push_back(ConvertPrice(price));
  }
  return facts;
}

// The sizes and reasoning levels of a relative are not passed on, because they would change requests.
void AddRelative(const std::string& name, const model::Facts& facts, ModelFacts::Service& service) {
  std::optional<catalog::Lineage> lineage = catalog::LineageOf(name);
  if (!lineage || facts.prices.empty()) {
    return;
  }
  const model::Rates& rates = facts.prices.back().rates;
  if (rates.input + rates.output == 0) {
    return;
  }

  auto estimate = std::make_shared<model::Facts>();
  estimate->prices = facts.prices;
  estimate->estimated_from = name;
  service.families[lineage->family].push_back({*lineage, rates.input + rates.output, std::move(estimate)});
}

// What a vendor charges does not concern a self-hosted server, even one that has the vendor's type or name.
std::vector<catalog::Place> PlacesAt(const model::Provider& provider, std::string_view name) {
  const provider::TypeInfo& type = provider::InfoOf(provider.type);
  if (!provider.self_hosted() || type.self_hosted) {
    return catalog::PlacesOf(provider.name, type.name, name);
  }
  if (std::ranges::contains(catalog::Services(), provider.name)) {
    return {};
  }
  return {{provider.name, std::string(name)}};
}

class ServiceIndex final : public model::FactsIndex {
 public:
  using Found = std::shared_ptr<const model::Facts>;

  explicit ServiceIndex(StringMap<std::shared_ptr<const ModelFacts::Service>> services)
      : services_(std::move(services)) {
    for (const auto& [name, service] : services_) {
      EstimateEntries(name, *service);
      if (std::optional<model::MedianPrices> medians = MedianPricesOf(service->models)) {
        medians_.emplace(name, *std::move(medians));
      }
    }
  }

  Found Find(const model::Provider& provider, std::string_view name) const override {
    const std::vector<catalog::Place> places = PlacesAt(provider, name);
    Found entry = FindEntry(places);
    if (provider.self_hosted() || (entry != nullptr && !entry->prices.empty())) {
      return entry;
    }

    if (entry == nullptr) {
      return Estimate(places, name);
    }
    const auto estimated = estimated_entries_.find(entry.get());
    return estimated == estimated_entries_.end() ? entry : estimated->second;
  }

  const model::MedianPrices& MediansOf(const model::Provider& provider) const override {
    for (const std::string_view service : {std::string_view(provider.name), provider::InfoOf(provider.type).name}) {
      if (const auto found = medians_.find(service); found != medians_.end()) {
        return found->second;
      }
    }
    return DefaultMedianPrices();
  }

 private:
  Found FindEntry(std::span<const catalog::Place> places) const {
    for (const catalog::Place& place : places) {
      const auto service = services_.find(place.service);
      if (service == services_.end()) {
        continue;
      }
      if (const auto found = service->second->models.find(place.model); found != service->second->models.end()) {
        return found->second;
      }
    }
    return nullptr;
  }

  std::span<const ModelFacts::Service::Relative> FamilyIn(std::string_view name, std::string_view family) const {
    const auto service = services_.find(name);
    if (service == services_.end()) {
      return {};
    }
    const auto found = service->second->families.find(family);
    if (found == service->second->families.end()) {
      return {};
    }
    return found->second;
  }

  Found Estimate(std::span<const catalog::Place> places, std::string_view name) const {
    const std::optional<catalog::Lineage> lineage = catalog::LineageOf(name);
    if (!lineage) {
      return nullptr;
    }

    // Of equally near relatives it prefers the provider's own list, the same region, a plain name and a high price.
    using Rank = std::tuple<catalog::Distance, size_t, bool, size_t, int, int64_t>;
    Rank best;
    Found nearest;
    for (size_t i = 0; i < places.size(); ++i) {
      if (places[i].model != name) {
        continue;  // Each service is also listed with the whole name.
      }
      for (const auto& [other, cost, estimate] : FamilyIn(places[i].service, lineage->family)) {
        const std::optional<catalog::Distance> distance = catalog::DistanceBetween(*lineage, other);
        if (!distance) {
          continue;
        }
        const Rank rank(*distance, i, other.prefix != lineage->prefix, other.prefix.size(), other.labels, -cost);
        if (nearest == nullptr || rank < best) {
          best = rank;
          nearest = estimate;
        }
      }
    }
    return nearest;
  }

  // An entry without a price keeps its other facts. They are joined in advance, because callers of Find rely on the
  // index to own what it returns.
  void EstimateEntries(std::string_view service_name, const ModelFacts::Service& service) {
    for (const auto& [name, entry] : service.models) {
      const Found estimate =
          entry->prices.empty() ? Estimate(catalog::PlacesOf(service_name, service_name, name), name) : nullptr;
      if (estimate != nullptr) {
        auto both = std::make_shared<model::Facts>(*entry);
        both->prices = estimate->prices;
        both->estimated_from = estimate->estimated_from;
        estimated_entries_.emplace(entry.get(), std::move(both));
      }
    }
  }

  const StringMap<std::shared_ptr<const ModelFacts::Service>> services_;
  std::map<const model::Facts*, Found> estimated_entries_;
  StringMap<model::MedianPrices> medians_;  // by service
};

}  // namespace

void ModelFacts::Apply(std::string_view service, std::optional<std::string_view> spec) {
  loaded_.erase(service);
  if (spec) {
    stored_.insert_or_assign(std::string(service), std::string(*spec));
  } else {
    stored_.erase(service);
  }
}

void ModelFacts::Clear() {
  stored_.clear();
  loaded_.clear();
}

std::shared_ptr<const ModelFacts::Service> ModelFacts::Load(const std::string& service) {
  std::shared_ptr<const Service>& place = loaded_[service];
  if (place != nullptr) {
    return place;
  }
  v1::CatalogSpec spec;
  if (const auto stored = stored_.find(service); stored != stored_.end()) {
    (void)spec.ParseFromArray(stored->second.data(), static_cast<int>(stored->second.size()));
  }
  if (lists_ == Lists::kBuiltInAndStored) {
    catalog::AddBuiltIn(service, spec);
  }
  auto list = std::make_shared<Service>();
  for (const v1::CatalogModel& model : spec.models()) {
    std::shared_ptr<const model::Facts> facts = FactsOf(model);
    AddRelative(model.id(), *facts, *list);
    list->models.emplace(model.id(), std::move(facts));
  }
  return place = std::move(list);
}

std::shared_ptr<const model::FactsIndex> ModelFacts::IndexFor(std::span<const model::Provider> providers) {
  StringMap<std::shared_ptr<const Service>> services;
  for (const model::Provider& provider : providers) {
    for (const catalog::Place& place : catalog::PlacesOf(provider.name, provider::InfoOf(provider.type).name, "")) {
      services.emplace(place.service, Load(place.service));
    }
  }
  return std::make_shared<const ServiceIndex>(std::move(services));
}

}  // namespace aurora::snapshot
