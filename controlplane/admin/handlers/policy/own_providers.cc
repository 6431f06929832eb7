#include "controlplane/admin/handlers/policy/own_providers.h"

#include <algorithm>

#include "aurora/v1/policy.pb.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {

const config::ProviderConfig* OwnProviderInEffect(const config::Config& config, store::Reader& reader,
                                                  std::string_view name) {
  const auto own = std::ranges::find(config.providers, name, &config::ProviderConfig::name);
  if (own == config.providers.end()) {
    return nullptr;
  }
  const absl::StatusOr<store::Entry> row = reader.Get(schema::kProvider, name);
  v1::ProviderSpec stored;
  const bool is_stored = row.ok() && row->resolved.has_value() && stored.ParseFromString(*row->resolved);
  return is_stored && !stored.enabled() ? nullptr : &*own;
}

std::string ReplacementWarning(const config::Config& config, store::Reader& reader, const std::string& name) {
  const config::ProviderConfig* const own = OwnProviderInEffect(config, reader, name);
  if (own == nullptr) {
    return "Provider " + name + ": is disabled, so this node ignores its variables and settings for that provider";
  }
  return "Provider " + name + ": this node's " + (own->from_environment ? "variables" : "settings") +
         " replace the stored provider, whose URL, credentials and restrictions do not apply here";
}

}  // namespace aurora::admin
