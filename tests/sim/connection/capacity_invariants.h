// The invariants of queues, retries and hedges. Each returns what is wrong with a request; "": nothing. Thread: pure.
#pragma once

#include <string>

#include "tests/sim/connection/history.h"

namespace aurora::connsim {

std::string CheckDoubleBilling(const History& history, const Request& request);
std::string CheckStarvation(const History& history, const Request& request);
std::string CheckPace(const History& history, const Request& request);
std::string CheckStaleDispatch(const History& history, const Request& request);
std::string CheckAccess(const History& history, const Request& request);

}  // namespace aurora::connsim
