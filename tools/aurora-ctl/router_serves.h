// Asks the data plane's router whether a model can be called at a route, without a running gateway. Thread: pure.
#pragma once

#include <string_view>

#include "shared/provider/types.h"

namespace aurora::ctl {

// `path` is that of the client API, such as "/v1/embeddings".
bool RouterServes(provider::Type type, std::string_view path, std::string_view model);

}  // namespace aurora::ctl
