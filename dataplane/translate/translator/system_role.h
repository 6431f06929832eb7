// Rewrites the system messages in a conversation of Messages for a model that rejects their role. Each stays in its
// place as a labeled message of the user, as in a translation, so the cached prefix does not change.
// Thread: pure. Always: a message that withdraws a tool or defines one is not rewritten, so the provider rejects it.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/translate/ir/losses.h"

namespace aurora::dialect {

// Whether some member `name` has the string `value`, at any depth. Both are given with their quotes.
bool HasMemberWith(std::string_view json, std::string_view name, std::string_view value);

inline bool MayHaveSystemRole(std::string_view body) {
  return HasMemberWith(body, R"("role")", R"("system")");
}

void RewriteSystemRole(std::string& body, Losses& losses);

}  // namespace aurora::dialect
