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

const ModelFacts::Service& ModelFacts::Load(const std::string& service) {
  const auto [place, is_new] = loaded_.try_emplace(service);
  if (!is_new) {
    return place->second;
  }
  v1::CatalogSpec spec;
  if (const auto stored = stored_.find(service); stored != stored_.end()) {
    (void)spec.ParseFromArray(stored->second.data(), static_cast<int>(stored->second.size()));
  } else if (auto built_in = catalog::BuiltIn(service); built_in.ok()) {
    spec = *std::move(built_in);
  }
  for (const v1::CatalogModel& model : spec.models()) {
    place->second.emplace(model.id(), FactsOf(model));
  }
  return place->second;
}

std::shared_ptr<const model::Facts> ModelFacts::Find(const model::Provider& provider, const model::Model& model) {
  const std::string_view type = provider::InfoOf(provider.type).name;
  for (const catalog::Place& place : catalog::PlacesOf(provider.name, type, model.upstream_id)) {
    const Service& service = Load(place.service);
    if (const auto found = service.find(place.model); found != service.end()) {
      return found->second;
    }
  }
  return nullptr;
}

}  // namespace aurora::snapshot
