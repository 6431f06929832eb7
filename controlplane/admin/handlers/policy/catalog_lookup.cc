#include "controlplane/admin/handlers/policy/catalog_lookup.h"

#include <algorithm>
#include <set>
#include <utility>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "shared/catalog/catalog.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

template <class Spec>
std::optional<Spec> SpecInStore(store::Reader& reader, std::string_view kind, std::string_view id) {
  const absl::StatusOr<store::Entry> entry = reader.Get(kind, id);
  Spec spec;
  if (!entry.ok() || !entry->resolved.has_value() || !spec.ParseFromString(*entry->resolved)) {
    return std::nullopt;
  }
  return spec;
}

}  // namespace

absl::StatusOr<CatalogLookup> CatalogLookup::Read(store::Reader& reader,
                                                  std::span<const config::ProviderConfig> own_providers) {
  CatalogLookup lookup(reader, own_providers);
  AURORA_ASSIGN_OR_RETURN(const auto entries, reader.List(schema::kCatalog, "", store::kListMax));
  for (const store::Entry& entry : entries) {
    AURORA_ASSIGN_OR_RETURN(lookup.stored_.emplace_back(), DecodeStored<v1::CatalogSpec>(*entry.resolved));
  }
  return lookup;
}

std::optional<v1::CatalogMatch> CatalogLookup::InService(std::string_view service, std::string_view id) const {
  v1::CatalogMatch match;
  const std::optional<v1::CatalogModel> built_in = catalog::BuiltInModel(service, id);
  if (const auto list = std::ranges::find(stored_, service, &v1::CatalogSpec::name); list != stored_.end()) {
    if (const auto own = std::ranges::find(list->models(), id, &v1::CatalogModel::id); own != list->models().end()) {
      match.set_stored(true);
      match.set_source(list->source());
      *match.mutable_model() = *own;
    }
  }
  if (!match.stored() && !built_in.has_value()) {
    return std::nullopt;
  }

  match.set_service(std::string(service));
  if (built_in.has_value()) {
    catalog::AddOmittedFields(*built_in, *match.mutable_model());
  }
  if (!match.stored()) {
    match.set_source(std::string(catalog::SourceOfBuiltIn()));
  }
  for (v1::PricingSpec& price : *match.mutable_model()->mutable_prices()) {  // Clients expect both rates.
    price.set_input_per_mtok(price.input_per_mtok());
    price.set_output_per_mtok(price.output_per_mtok());
  }
  return match;
}

std::optional<provider::Type> CatalogLookup::TypeOfProvider(std::string_view name) const {
  const auto own = std::ranges::find(own_providers_, name, &config::ProviderConfig::name);
  if (own != own_providers_.end()) {
    return own->type;
  }
  const auto stored = SpecInStore<v1::ProviderSpec>(*reader_, schema::kProvider, name);
  if (!stored.has_value() || !provider::Known(stored->type())) {
    return std::nullopt;
  }
  return static_cast<provider::Type>(stored->type());
}

std::optional<v1::CatalogMatch> CatalogLookup::AtProvider(std::string_view name) const {
  const std::string_view owner = name.substr(0, name.find('/'));
  const std::optional<provider::Type> type = owner == name ? std::nullopt : TypeOfProvider(owner);
  if (!type.has_value()) {
    return std::nullopt;
  }

  std::string model(name.substr(owner.size() + 1));
  if (const auto stored = SpecInStore<v1::ModelSpec>(*reader_, schema::kModel, name)) {
    model = stored->upstream_id().empty() ? model : stored->upstream_id();
    model = stored->base_model().empty() ? model : stored->base_model();
  }
  for (const catalog::Place& place : catalog::PlacesOf(owner, provider::InfoOf(*type).name, model)) {
    if (std::optional<v1::CatalogMatch> match = InService(place.service, place.model)) {
      return match;
    }
  }
  return std::nullopt;
}

std::vector<v1::CatalogMatch> CatalogLookup::Named(std::string_view name) const {
  constexpr size_t kMatchesMax = 100;
  std::vector<v1::CatalogMatch> matches;
  const auto add = [&matches](std::optional<v1::CatalogMatch> match) {
    if (match.has_value() && matches.size() < kMatchesMax) {
      matches.push_back(*std::move(match));
    }
  };

  std::set<std::string_view> services(catalog::Services().begin(), catalog::Services().end());
  for (const v1::CatalogSpec& list : stored_) {
    services.insert(list.name());
  }
  if (const size_t slash = name.find('/'); slash != std::string_view::npos) {
    add(InService(name.substr(0, slash), name.substr(slash + 1)));
  }
  for (const std::string_view service : services) {
    add(InService(service, name));
  }
  if (matches.empty()) {
    add(AtProvider(name));
  }
  return matches;
}

std::vector<v1::CatalogMatch> CatalogLookup::OfSelector(std::string_view selector) const {
  if (!TypeOfProvider(selector.substr(0, selector.find('/'))).has_value()) {
    return Named(selector);
  }
  std::vector<v1::CatalogMatch> matches;
  if (std::optional<v1::CatalogMatch> match = AtProvider(selector)) {
    matches.push_back(*std::move(match));
  }
  return matches;
}

}  // namespace aurora::admin
