// The providers of this node's variables and settings. One replaces a stored provider of the same name, as regions
// need, unless that one is disabled. Source: docs/reference/provider-types.md. Thread: the store's.
#pragma once

#include <string>
#include <string_view>

#include "controlplane/policy/store/store.h"
#include "shared/config/config.h"

namespace aurora::admin {

// Returns the node's own provider of this name, or null if it has none or the stored one is disabled.
const config::ProviderConfig* OwnProviderInEffect(const config::Config& config, store::Reader& reader,
                                                  std::string_view name);

// Says for the status which of the two applies. Requires: the provider is both stored and the node's own.
std::string ReplacementWarning(const config::Config& config, store::Reader& reader, const std::string& name);

}  // namespace aurora::admin
