// The real clock, threads, store and data plane of the services. Thread: any.
#pragma once

#include <cstdint>
#include <functional>

#include "controlplane/service/deps.h"

namespace aurora::admin {

// The caller adds the peers and the paths. `config` and `store` must outlive the use of the result.
service::Deps SystemDeps(const config::Config& config, store::Store& store, std::function<int64_t()> unix_ms);

}  // namespace aurora::admin
