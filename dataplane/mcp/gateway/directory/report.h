// Report: asks servers for their tools now, for operators. Thread: one loop. Pure.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "dataplane/mcp/gateway/directory/directory.h"

namespace aurora::mcp {

// Calls `done` with an aurora.v1.ListMcpToolsResponse in JSON, perhaps inside this call. `name` "": all servers.
void Report(Directory::Runner& runner, const Instant& now, const std::shared_ptr<const Servers>& servers,
            std::string_view name, std::function<void(std::string json)> done);

}  // namespace aurora::mcp
