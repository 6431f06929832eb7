#include "dataplane/routing/router/cloud_names.h"

#include <algorithm>
#include <array>

#include "dataplane/base/types/aliases.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/router/route.h"
#include "shared/provider/inference_profile.h"

namespace aurora::routing {
namespace {

// The prefix with which Bedrock names a vendor whose SDK has a client for it; "": the name has none.
std::string_view VendorPrefixOf(std::string_view name) {
  for (const std::string_view prefix : {"anthropic.", "openai."}) {
    if (name.starts_with(prefix)) {
      return prefix;
    }
  }
  return {};
}

// The vendor's own names of the model, with its date and without.
std::array<std::string, 2> VendorNamesOf(std::string_view name) {
  constexpr std::string_view kDate = "-20250929";
  name = provider::WithoutArea(name);
  name.remove_prefix(VendorPrefixOf(name).size());

  std::string dated(name);
  const size_t revision = dated.rfind("-v");
  if (revision != std::string::npos && dated.find_first_not_of("0123456789:", revision + 2) == std::string::npos) {
    dated.resize(revision);
  }
  std::ranges::replace(dated, '@', '-');

  const size_t date = dated.rfind("-20");
  const bool has_date = date != std::string::npos && date + kDate.size() == dated.size();
  return {dated, has_date ? dated.substr(0, date) : dated};
}

// The pattern "*" does not count, because it is for names that mean nothing else.
bool NamesAlias(const model::Catalog& catalog, std::string_view name) {
  const model::Alias* const alias = model::FindAlias(catalog, name);
  return alias != nullptr && alias->name != "*";
}

// Mantle's names have no area, and often no date and no revision, while providers list inference profiles.
const model::Model* ListedAtCloud(const model::Catalog& catalog, const model::AuthKey& key, model::ProviderType cloud,
                                  std::string_view plain) {
  for (const model::Model& listed : catalog.models) {
    const model::Provider& provider = catalog.providers[listed.provider_index];
    if (provider.type != cloud || !listed.enabled || !policy::MayUse(key, catalog, {provider.name, listed.id, ""})) {
      continue;
    }
    if (std::ranges::count(VendorNamesOf(listed.id), plain) > 0) {
      return &listed;
    }
  }
  return nullptr;
}

}  // namespace

bool IsBedrockName(std::string_view name) {
  const bool is_arn = name.starts_with("arn:") && name.find(":bedrock:") != std::string_view::npos;
  return is_arn || !VendorPrefixOf(provider::WithoutArea(name)).empty();
}

std::string NameForCloudClient(const model::Catalog& catalog, const model::AuthKey& key, model::ProviderType cloud,
                               std::string_view name) {
  // A pattern such as claude-* is meant for the vendor's name, which Vertex AI's "claude-sonnet-4@20250514" is not.
  const bool is_alias =
      name.find('@') == std::string_view::npos ? NamesAlias(catalog, name) : catalog.aliases.contains(name);
  const bool known = is_alias || catalog.models_by_name.contains(name) ||
                     catalog.provider_by_name.contains(name.substr(0, name.find('/')));
  const bool of_cloud = name.find("claude") != std::string_view::npos || name.starts_with("arn:") ||
                        (cloud == model::ProviderType::kBedrock && IsBedrockName(name));
  if (known || !of_cloud || !NameInOtherCase(catalog, name).empty()) {
    return std::string(name);
  }

  const std::array<std::string, 2> names = VendorNamesOf(name);
  for (const std::string& plain : names) {
    if (catalog.aliases.contains(plain)) {
      return plain;
    }
  }
  if (NamesAlias(catalog, names.front())) {
    return names.front();
  }
  for (const model::Provider& provider : catalog.providers) {
    if (provider.type == cloud && provider.models.empty() && policy::ProviderAllowed(key, catalog, provider.name)) {
      return provider.name + "/" + std::string(name);
    }
  }
  for (const std::string& plain : names) {
    if (catalog.models_by_name.contains(plain)) {
      return plain;
    }
  }

  // A client that names an area must not get another one.
  const model::Model* const listed =
      provider::WithoutArea(name) == name ? ListedAtCloud(catalog, key, cloud, names.front()) : nullptr;
  return listed == nullptr ? std::string(name) : catalog.providers[listed->provider_index].name + "/" + listed->id;
}

}  // namespace aurora::routing
