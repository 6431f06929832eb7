#include "dataplane/routing/router/named.h"

#include <algorithm>
#include <optional>

#include "dataplane/routing/auth/access.h"

namespace aurora::routing {
namespace {

void Add(const model::Catalog& catalog, std::string_view name, bool by_alias, std::vector<Named>& out) {
  const auto add = [&](uint32_t index) {
    const uint32_t provider = catalog.models[index].provider_index;
    const bool known =
        std::any_of(out.begin(), out.end(), [index](const Named& other) { return other.model == index; });
    if (!known && provider < catalog.providers.size()) {
      out.push_back({provider, index, by_alias});
    }
  };
  if (const auto bare = catalog.models_by_name.find(name); bare != catalog.models_by_name.end()) {
    std::for_each(bare->second.begin(), bare->second.end(), add);
  }
  if (const auto found = catalog.model_by_qualified_name.find(name); found != catalog.model_by_qualified_name.end()) {
    add(found->second);
  }
}

// The catalog need not list a model that is named with its provider.
std::optional<policy::Target> ForbiddenUnlisted(const model::Catalog& catalog, const model::AuthKey& key,
                                                std::string_view name, std::string_view alias) {
  const size_t slash = name.find('/');
  const policy::Target unlisted{name.substr(0, slash), name.substr(slash + 1), alias};
  if (slash == std::string_view::npos || policy::MayUse(key, catalog, unlisted)) {
    return std::nullopt;
  }
  return unlisted;
}

// The first model of this name that the key may not use.
std::optional<policy::Target> FirstForbidden(const model::Catalog& catalog, const model::AuthKey& key,
                                             std::string_view asked, const model::Alias* alias) {
  for (const Named& named : ModelsNamed(catalog, asked, alias)) {
    const policy::Target target{catalog.providers[named.provider].name, catalog.models[named.model].id,
                                named.by_alias ? asked : std::string_view()};
    if (!policy::MayUse(key, catalog, target)) {
      return target;
    }
  }
  if (alias == nullptr) {
    return ForbiddenUnlisted(catalog, key, asked, "");
  }
  for (const model::AliasTarget& named : alias->targets) {
    if (const std::optional<policy::Target> target = ForbiddenUnlisted(catalog, key, named.model, asked)) {
      return target;
    }
  }
  return std::nullopt;
}

}  // namespace

std::vector<Named> ModelsNamed(const model::Catalog& catalog, std::string_view asked, const model::Alias* alias) {
  std::vector<Named> out;
  if (alias == nullptr) {
    Add(catalog, asked, false, out);
    return out;
  }
  for (const model::AliasTarget& target : alias->targets) {
    Add(catalog, target.model, true, out);
  }
  return out;
}

std::string_view WhyForbidden(const model::Catalog& catalog, const model::AuthKey& key, std::string_view asked,
                              const model::Alias* alias) {
  const std::optional<policy::Target> target = FirstForbidden(catalog, key, asked, alias);
  return target.has_value() ? policy::WhyNot(key, catalog, *target) : "its rules do not allow it";
}

std::string_view DenyingOverride(const model::Catalog& catalog, const model::AuthKey& key, std::string_view asked,
                                 const model::Alias* alias) {
  const std::optional<policy::Target> target = FirstForbidden(catalog, key, asked, alias);
  if (!target.has_value() || !policy::ProviderAllowed(key, catalog, target->provider) ||
      policy::ModelDenied(key, catalog, *target) || !policy::ModelAllowed(key, catalog, *target)) {
    return "";
  }
  return policy::DenyingOverride(catalog, key.user_path, *target);
}

std::string_view RegionsOf(const model::Catalog& catalog, std::string_view asked) {
  const size_t slash = asked.find('/');
  auto found = catalog.elsewhere.find(asked);
  if (found == catalog.elsewhere.end() && slash != std::string_view::npos) {
    found = catalog.elsewhere.find(asked.substr(0, slash + 1));
  }
  return found == catalog.elsewhere.end() ? std::string_view() : std::string_view(found->second);
}

}  // namespace aurora::routing
