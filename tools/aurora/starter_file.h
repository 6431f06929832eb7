// The text of the file that `aurora init` writes. Thread: any. Errors: none. Always: it has references, not secrets.
#pragma once

#include <string>

#include <nlohmann/json_fwd.hpp>

#include "shared/config/config.h"

namespace aurora::launcher {

// `config` must have been loaded from `environment` alone.
std::string StarterFileFor(const config::Config& config, const config::Environment& environment);
std::string StarterFileWith(const nlohmann::ordered_json& documents);

}  // namespace aurora::launcher
