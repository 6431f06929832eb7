// What providers send in each protocol. Source: the vendors' API references. Thread: pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "shared/base/rng.h"
#include "tests/sim/connection/history.h"

namespace aurora::connsim {

struct Event {
  std::string name;  // "": it has none
  std::string data;
  bool has_usage = false;
};

struct Stream {
  std::vector<Event> events;
  size_t opening = 0;  // how many come before the first text
  size_t final = 0;    // the first one that makes the response complete
};

// Sets the text, the secret and the tokens.
void Invent(Attempt& attempt);
// `call_id`: of an MCP request, as JSON.
Stream StreamOf(const Attempt& attempt, std::string_view call_id, Rng& rng);
std::string WholeResponse(const Attempt& attempt, std::string_view call_id);
Event ErrorEvent(const Attempt& attempt, std::string_view call_id);
std::string ErrorBody(Api api, int status, std::string_view code, std::string_view message);
std::string Quoted(std::string_view text);

}  // namespace aurora::connsim
