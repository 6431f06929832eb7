// WebSocket's opening handshake. Source: RFC 6455 section 4. Thread: pure.
#pragma once

#include <string>
#include <string_view>

#include "shared/http/message.h"

namespace aurora::websocket {

inline constexpr std::string_view kUpgradeLines = "Upgrade: websocket\r\nConnection: Upgrade\r\n";
inline constexpr std::string_view kVersionLine = "Sec-WebSocket-Version: 13\r\n";

// What is wrong with a client's handshake, as a sentence; "": nothing.
std::string_view CheckHandshake(const http::Head& request);
// The value of Sec-WebSocket-Accept for that of Sec-WebSocket-Key.
std::string AcceptValue(std::string_view key);
// The response's status line and headers, without the blank line.
std::string AcceptLines(const http::Head& request);
// Whether a server has accepted the handshake with this key, and no extension.
bool IsAccepted(const http::Head& response, std::string_view key);

}  // namespace aurora::websocket
