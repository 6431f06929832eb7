// The response to GET /v1/models and GET /v1/models/{id}, which this node writes itself. Thread: one loop. Pure.
#pragma once

#include <string_view>

#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/exchange/context.h"

namespace aurora::exchange {

// Sets `body`, which lies in the arena, to the models that the admitted key may use.
admission::Rejected ListModels(const Context& context, const admission::Admission& admitted, std::string_view path,
                               model::Dialect dialect, std::string_view& body);

}  // namespace aurora::exchange
