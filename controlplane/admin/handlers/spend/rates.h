// Asks this node's data plane for the prices of models. Internal to controlplane/admin/handlers.
// Thread: blocks, so only a worker's thread may call it.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>
#include <utility>

#include "aurora/v1/spend.pb.h"
#include "shared/config/config.h"

namespace aurora::admin {

using ProvidersAndModels = std::set<std::pair<std::string_view, std::string_view>>;

// The result is empty if the data plane does not respond. Reports then assume the usual rates.
v1::ModelRates AskForRates(const config::Config& config, const ProvidersAndModels& models, int64_t unix_s);

}  // namespace aurora::admin
