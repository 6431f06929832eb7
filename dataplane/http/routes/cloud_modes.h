// The routes that Anthropic's clients call when they are set up for Bedrock or Vertex AI. Once its body has arrived,
// such a request continues on the plain route of Messages, so the same rules apply. Thread: constants.
#pragma once

#include "dataplane/http/routes/route_info.h"

namespace aurora::routes {

constexpr bool IsCloudMode(const RouteInfo& route) {
  return route.matching == Matching::kBedrockClaude || route.matching == Matching::kVertexClaude;
}

// Requires: IsCloudMode(route).
const RouteInfo& PlainRouteOf(const RouteInfo& route);

}  // namespace aurora::routes
