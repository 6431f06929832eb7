#include "dataplane/routing/router/cloud_names.h"

#include <algorithm>
#include <array>

#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/router/route.h"
#include "shared/provider/inference_profile.h"

namespace aurora::routing {
namespace {

// Anthropic's own names of the model, with its date and without.
std::array<std::string, 2> AnthropicNamesOf(std::string_view name) {
  constexpr std::string_view kVendor = "anthropic.";
  constexpr std::string_view kDate = "-20250929";
  name = provider::WithoutArea(name);
  name.remove_prefix(name.starts_with(kVendor) ? kVendor.size() : 0);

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

}  // namespace

std::string NameForCloudClient(const model::Catalog& catalog, const model::AuthKey& key, model::ProviderType cloud,
                               std::string_view name) {
  const bool known = catalog.aliases.contains(name) || catalog.models_by_name.contains(name) ||
                     catalog.provider_by_name.contains(name.substr(0, name.find('/')));
  const bool of_cloud = name.find("claude") != std::string_view::npos || name.starts_with("arn:");
  if (known || !of_cloud || !NameInOtherCase(catalog, name).empty()) {
    return std::string(name);
  }

  const std::array<std::string, 2> names = AnthropicNamesOf(name);
  for (const std::string& plain : names) {
    if (catalog.aliases.contains(plain)) {
      return plain;
    }
  }
  for (const model::Provider& provider : catalog.providers) {
    if (provider.type == cloud && provider.models.empty() && policy::ProviderAllowed(key, provider.name)) {
      return provider.name + "/" + std::string(name);
    }
  }
  for (const std::string& plain : names) {
    if (catalog.models_by_name.contains(plain)) {
      return plain;
    }
  }
  return std::string(name);
}

}  // namespace aurora::routing
