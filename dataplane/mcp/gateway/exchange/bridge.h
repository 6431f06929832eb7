// Converts a tool call between a client and a server that do not talk to each other directly, because the tool has
// another name or the two are of different generations. Thread: pure.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/mcp/gateway/protocol/message.h"

namespace aurora::mcp {

// The call for the server, with this node's `id`.
std::string BridgeCall(const Message& call, std::string_view id, std::string_view tool, bool modern_server);
// The server's response for the client, with the client's `id`.
std::string BridgeResponse(const Message& response, std::string_view id, bool modern_client);
// Whether a notification that came with a call is about that call.
bool BelongsToCall(const Message& notification);

}  // namespace aurora::mcp
