// The agent that one of Google's interactions names in place of a model. It is recorded and priced like a model, but
// not routed like one, because no provider lists it. Thread: pure. Bounds: linear in the body.
#pragma once

#include <string_view>

#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/routes/route_info.h"

namespace aurora::exchange {

// "": the request names none, or writes it with escapes.
inline std::string_view AgentOf(const routes::RouteInfo& route, std::string_view body) {
  if (route.endpoint != model::Endpoint::kInteractions) [[likely]] {
    return {};
  }

  const std::string_view quoted = llm::FindMember(body, "agent");
  const bool plain = quoted.size() > 2 && quoted.starts_with('"') && quoted.find('\\') == std::string_view::npos;
  return plain ? quoted.substr(1, quoted.size() - 2) : std::string_view();
}

}  // namespace aurora::exchange
