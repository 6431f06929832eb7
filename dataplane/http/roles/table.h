// The table of roles of each protocol. Thread: immutable.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "dataplane/http/roles/member.h"
#include "dataplane/http/roles/outline.h"

namespace aurora::roles {

using Kinds = uint8_t;  // a set of JsonKind

constexpr Kinds KindBit(dialect::JsonKind kind) {
  return static_cast<Kinds>(1U << static_cast<unsigned>(kind));
}
inline constexpr Kinds kAnyKind = 0xff;

// A `*` at the start or the end of a pattern stands for any text. An empty list matches everything.
using Patterns = std::array<std::string_view, 5>;

// All parts must hold.
struct Condition {
  Patterns in = {};    // the name of the member's object
  Patterns type = {};  // the `type` of that object
  std::string_view role = {};
  Kinds value = kAnyKind;
  bool (*when)(const Parent& of, dialect::Json value) = nullptr;
};

struct Row {
  Roles roles;
  std::string_view names;  // They are separated by spaces, and may begin with `*`.
  Condition condition = {};
  Piece piece = Piece::kNone;  // A row has either roles or a piece.
};

// The rows of each protocol.
std::span<const std::span<const Row>> Tables();

// Calls visit(name, row) for each name of each row.
template <class Visit>
void ForEachSpelling(const Visit& visit) {
  for (const std::span<const Row> table : Tables()) {
    for (const Row& row : table) {
      for (std::string_view rest = row.names; !rest.empty();) {
        const std::string_view name = rest.substr(0, rest.find(' '));
        rest.remove_prefix(std::min(name.size() + 1, rest.size()));
        visit(name, row);
      }
    }
  }
}

// The names that may have one of these roles, without those with a `*`.
std::vector<std::string_view> NamesWith(Roles roles);

}  // namespace aurora::roles
