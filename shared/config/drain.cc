#include "shared/config/drain.h"

#include <algorithm>

namespace aurora::config {

DrainTimeouts DrainTimeoutsOf(const Config& config) {
  const Server& server = config.server;
  const bool is_explicit = std::ranges::any_of(config.values, [](const EffectiveValue& value) {
    return value.key == "server.drain_timeout" && value.source != "default";
  });
  if (is_explicit || server.stop_timeout == Duration()) {
    return {server.drain_timeout, server.drain_timeout};
  }

  // After the drain, the control plane hands over its usage and leaves the cluster.
  constexpr Duration kDeparture = Duration::Seconds(30);
  const Duration available = std::max(server.stop_timeout - server.drain_grace - kDeparture, Duration());
  return {std::min(server.drain_timeout, available), available};
}

}  // namespace aurora::config
