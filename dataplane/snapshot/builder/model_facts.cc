#include "dataplane/snapshot/builder/model_facts.h"

#include <utility>

#include "aurora/v1/policy.pb.h"
#include "dataplane/snapshot/builder/convert.h"
#include "shared/catalog/catalog.h"

namespace aurora::snapshot {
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

class ServiceIndex final : public model::FactsIndex {
 public:
  explicit ServiceIndex(StringMap<std::shared_ptr<const ModelFacts::Service>> services)
      : services_(std::move(services)) {}

  std::shared_ptr<const model::Facts> Find(const model::Provider& provider, std::string_view name) const override {
    for (const catalog::Place& place : catalog::PlacesOf(provider.name, provider::InfoOf(provider.type).name, name)) {
      const auto service = services_.find(place.service);
      if (service == services_.end()) {
        continue;
      }
      if (const auto found = service->second->find(place.model); found != service->second->end()) {
        return found->second;
      }
    }
    return nullptr;
  }

 private:
  const StringMap<std::shared_ptr<const ModelFacts::Service>> services_;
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
  } else if (auto built_in = catalog::BuiltIn(service); built_in.ok()) {
    spec = *std::move(built_in);
  }
  auto models = std::make_shared<Service>();
  for (const v1::CatalogModel& model : spec.models()) {
    models->emplace(model.id(), FactsOf(model));
  }
  return place = std::move(models);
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
