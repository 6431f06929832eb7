#include "dataplane/translate/ir/member_names.h"

#include <algorithm>
#include <array>

#include "shared/http/message.h"

namespace aurora::dialect {

bool HasUnambiguousMembers(Json object) {
  std::array<std::string_view, kUnambiguousMembersMax> seen;
  size_t count = 0;
  for (const Json member : object) {
    const std::string_view name = member.name();
    const bool plain = std::ranges::all_of(name, [](char c) { return c >= ' ' && c != '\\' && c <= '~'; });
    const auto same = [name](std::string_view other) { return http::EqualsIgnoreCase(name, other); };
    if (count == seen.size() || !plain || std::any_of(seen.begin(), seen.begin() + count, same)) {
      return false;
    }
    seen[count++] = name;
  }
  return true;
}

}  // namespace aurora::dialect
