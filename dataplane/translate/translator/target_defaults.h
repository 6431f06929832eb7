// The default parameters of an alias's target, as members of a request in the client's protocol. They are added before
// a translation, which then treats them like the client's own.
// Thread: pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "dataplane/base/types/types.h"
#include "dataplane/http/routes/route_info.h"

namespace aurora::exchange {

// A JSON object for llm::MergeDefaults. "": there is nothing to add to `body`.
std::string ParameterDefaults(const model::TargetDefaults& defaults, const routes::RouteInfo& route,
                              const model::Provider& provider, std::string_view body);

// ParameterDefaults for a Messages request on a cloud's native route, where the effort also turns thinking on, as it
// does in a translation. Empty: Claude would reject thinking beside the other parameters of `body`.
std::optional<std::string> WithThinking(const std::string& added, const provider::Capabilities& capabilities,
                                        std::string_view body);

}  // namespace aurora::exchange
