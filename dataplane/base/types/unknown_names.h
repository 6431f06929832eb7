// UnknownNames: what the operator has decided about fields, content blocks, input items and MCP methods that this
// release does not know or cannot translate. Source: server.reject_unknown_fields and server.allow_unsupported.
// Thread: immutable; any thread may call `report`.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace aurora::model {

struct UnknownNames {
  bool reject_fields = false;
  std::vector<std::string> allowed;
  // May be empty. `name` comes from a client.
  std::function<void(std::string_view protocol, std::string_view name, bool rejected)> report;

  bool Allows(std::string_view name) const { return std::ranges::find(allowed, name) != allowed.end(); }
};

}  // namespace aurora::model
