// RouteAt: the row of the route table that a path matches.
#pragma once

#include <string_view>

#include "dataplane/http/headers/endpoints.h"
#include "tests/support/test.h"

namespace aurora::routes {

inline const RouteInfo& RouteAt(std::string_view path) {
  memory::Arena arena;
  const RouteInfo* route = heads::FindEndpoint(path, arena).endpoint;
  REQUIRE(route != nullptr);
  return *route;
}

}  // namespace aurora::routes
