// The payload of an unsolicited WebSocket pong (RFC 6455 5.5.3), with which a draining node asks the node that serves a
// relayed session to close it between turns. A client that sends it ends only its own session.
#pragma once

#include <string_view>

namespace aurora::exchange {

inline constexpr std::string_view kDrainNotice = "aurora: relay drains";

}  // namespace aurora::exchange
