// The values of a YAML text in a flat list, with aliases not yet expanded. yaml-cpp's own tree would take more than 500
// bytes for each. Internal to this folder. Thread: pure. Bounds: Limits.
// Errors: InvalidArgument, one line such as "line 3: …", which repeats nothing of the text.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "shared/yaml/limits.h"
#include "shared/yaml/tree.h"

namespace aurora::yaml {

inline constexpr int kMaxDepth = 32;

struct Event {
  Node::Type type = Node::Type::kNull;
  bool tagged = false;
  bool is_blank = false;
  int line = 0;
  uint32_t begin = 0;    // of a scalar's text
  uint32_t size = 0;     // the bytes of a scalar, or the children of a list or map, in which names count too
  uint32_t next = 0;     // the index behind this value and all of its children
  uint32_t meaning = 0;  // the index of the value that an alias refers to; otherwise its own
};

struct Events {
  std::deque<Event> list;  // the first child follows its parent, and each document the one before
  std::string texts;

  const Event& Meaning(size_t index) const { return list[list[index].meaning]; }
  std::string_view TextOf(const Event& scalar) const {
    return std::string_view(texts).substr(scalar.begin, scalar.size);
  }
};

// Requires: limits.nodes already includes the further nodes of this text.
absl::StatusOr<Events> ReadEvents(std::string_view text, const Limits& limits);

absl::Status ErrorAt(int line, const std::string& what);
absl::Status TooLarge(const Limits& limits);

}  // namespace aurora::yaml
