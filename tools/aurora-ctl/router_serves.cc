#include "tools/aurora-ctl/router_serves.h"

#include <algorithm>

#include "dataplane/routing/router/route.h"
#include "dataplane/translate/media/media.h"

namespace aurora::ctl {

bool RouterServes(provider::Type type, std::string_view path, std::string_view model) {
  model::Provider target;
  target.type = type;
  target.dialect = provider::InfoOf(type).dialect;

  const bool is_socket = std::ranges::contains(routes::kUpgradeRoutes, path, &routes::RouteInfo::path);
  const std::span<const routes::RouteInfo> table = is_socket ? routes::kUpgradeRoutes : routes::kFixedRoutes;
  const auto route = std::ranges::find(table, path, &routes::RouteInfo::path);
  if (route == table.end()) {
    return false;
  }

  // A cloud's route for media is translated only for some of its models.
  const bool depends_on_model = !target.Speaks(route->dialect) && media::Serves(type, route->operation, route->path);
  return depends_on_model ? media::Find(type, route->operation, model) != nullptr : routing::Serves(target, *route);
}

}  // namespace aurora::ctl
