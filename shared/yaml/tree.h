// Reads YAML as people save it into a tree with line numbers, for settings and for policy.
// Source: YAML 1.2 through yaml-cpp, with aliases and merge keys expanded. Thread: pure.
// Bounds: 32 levels, and Limits.
// Errors: InvalidArgument, one line such as "line 3: …".
// Always: the members of a map have distinct names.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "shared/yaml/limits.h"

namespace aurora::yaml {

struct Node {
  // The caller decides whether a plain scalar is a number, a boolean or text.
  enum class Type : uint8_t { kNull, kPlain, kQuoted, kList, kMap };

  Type type = Type::kNull;
  int line = 0;      // For a member of a map, this is the line of its name.
  std::string name;  // It is empty unless the node is a member of a map.
  std::string text;
  std::vector<Node> children;
  bool is_blank = false;  // It is a null that is not spelled out, as when nothing follows a colon.

  bool IsScalar() const { return type == Type::kPlain || type == Type::kQuoted; }
  // Returns the member with this name in any case, or null.
  const Node* Find(std::string_view member) const;
};

// Returns the documents of UTF-8 text that are not empty.
absl::StatusOr<std::vector<Node>> Parse(std::string_view saved, Limits limits = {});

}  // namespace aurora::yaml
