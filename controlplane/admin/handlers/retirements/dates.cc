#include "controlplane/admin/handlers/retirements/dates.h"

#include <algorithm>
#include <utility>

#include "shared/catalog/catalog.h"

namespace aurora::admin {

void RetirementDates::SetCatalog(const std::string& service, std::optional<std::string_view> value) {
  services_.erase(service);
  stored_[service] = value.value_or("");
}

void RetirementDates::SetListed(std::span<const traffic::ListedRetirement> listed) {
  listed_.clear();
  for (const traffic::ListedRetirement& one : listed) {
    listed_[one.provider][one.model] = {one.retires_s, one.successor, /*from_provider=*/true};
  }
}

const RetirementDates::Dates& RetirementDates::OfService(const std::string& service) {
  const auto [dates, is_new] = services_.try_emplace(service);
  if (is_new) {
    v1::CatalogSpec spec;
    spec.ParseFromString(stored_[service]);
    catalog::AddBuiltIn(service, spec);
    for (const v1::CatalogModel& model : spec.models()) {
      dates->second[model.id()] = {model.retires_at().seconds(), model.successor()};
    }
  }
  return dates->second;
}

RetirementDates::Date RetirementDates::AtProvider(const std::string& name, const KnownProvider& provider,
                                                  const std::string& model) {
  // Prices also come from the list of the model's vendor, but another service keeps the model for as long as it likes.
  Date date;
  for (const catalog::Place& place : catalog::PlacesOf(name, provider.type, model)) {
    if (provider.self_hosted || (place.service != name && place.service != provider.type)) {
      continue;
    }
    const Dates& dates = OfService(place.service);
    if (const auto found = dates.find(place.model); found != dates.end()) {
      date = found->second;
      break;
    }
  }

  const Dates& own = listed_[name];
  if (const auto found = own.find(model); found != own.end()) {
    const std::string& successor = found->second.successor;
    date = {found->second.at_s, successor.empty() ? date.successor : successor, /*from_provider=*/true};
  }
  return date;
}

std::optional<Retirement> RetirementDates::OfModel(const KnownPolicy& policy, const std::string& provider,
                                                   const std::string& model, int64_t until_s) {
  constexpr int kSuccessorsMax = 5;
  const KnownProvider& known = policy.providers.at(provider);
  const std::string id = provider + "/" + model;
  std::string upstream = model;
  if (const auto stored = policy.other_names.find(id); stored != policy.other_names.end()) {
    const auto& [own_id, upstream_id, base_model] = stored->second;
    upstream = !base_model.empty() ? base_model : !upstream_id.empty() ? upstream_id : own_id;
  }

  const auto is_due = [until_s](const Date& date) { return date.at_s > 0 && date.at_s < until_s; };
  const Date date = AtProvider(provider, known, upstream);
  if (!known.enabled || !is_due(date)) {
    return std::nullopt;
  }

  std::string successor = date.successor;
  for (int i = 0; i < kSuccessorsMax && !successor.empty(); ++i) {
    const Date next = AtProvider(provider, known, successor);
    if (!is_due(next)) {
      break;
    }
    successor = next.successor;
  }
  return Retirement{id, date.at_s, successor, date.from_provider};
}

std::vector<Retirement> RetirementDates::Of(const KnownPolicy& policy, const std::string& name, int64_t until_s) {
  std::vector<Retirement> found;
  for (const auto& [provider, known] : policy.providers) {
    const std::string prefix = provider + "/";
    const bool is_qualified = name.starts_with(prefix);
    if (!is_qualified && !known.models.contains(name) && !policy.models.contains(prefix + name)) {
      continue;
    }
    if (std::optional<Retirement> one =
            OfModel(policy, provider, name.substr(is_qualified ? prefix.size() : 0), until_s)) {
      found.push_back(*std::move(one));
    }
  }
  return found;
}

}  // namespace aurora::admin
