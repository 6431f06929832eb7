// Asks self-hosted servers for the context sizes that their lists of models lack.
// Source: the routes /props of llama.cpp, /api/ps of Ollama and /info of TGI. Thread: any; it blocks.
// Errors: none; a size that cannot be read stays unknown.
#pragma once

#include <span>

#include "dataplane/base/types/types.h"
#include "dataplane/snapshot/builder/builder.h"
#include "dataplane/snapshot/builder/discovery_http.h"

namespace aurora::snapshot {

// `via` null = connect directly.
void AddContextSizes(const model::Provider& provider, const Via* via, std::span<DiscoveredModel> models);

}  // namespace aurora::snapshot
