// What clients send in each protocol, and how their SDKs read a response. Thread: pure.
// Always: it does not use the gateway's readers of events, so it cannot share their errors.
#pragma once

#include <string>
#include <string_view>

#include "tests/sim/connection/history.h"

namespace aurora::connsim {

std::string HttpRequest(const Request& request, const Prompt& prompt, bool http_1_0);
std::string SocketHandshake(const Request& first, Transport transport);
std::string SocketMessage(const Request& request, const Prompt& prompt);
bool EndsTurn(std::string_view message);

// `body`: JSON or events, whatever the headers say.
Reading ReadBody(Api api, std::string_view body);

}  // namespace aurora::connsim
