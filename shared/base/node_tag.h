// NodeTag: a hash of a node id. The ids of translated responses end with it, so that any node can tell where a response
// is stored. Thread: pure. Always: the same in every version, and never 0.
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace aurora {

inline constexpr size_t kNodeTagChars = 8;

// FNV-1a. The highest bit is set, so that the tag has kNodeTagChars hexadecimal digits.
constexpr uint32_t NodeTag(std::string_view node_id) {
  uint32_t hash = 0x811c9dc5;
  for (const char c : node_id) {
    hash = (hash ^ static_cast<uint8_t>(c)) * 0x01000193;
  }
  return hash | 0x80000000;
}

// Overwrites the end of `id`, which has at least kNodeTagChars characters. Tag 0 changes nothing.
inline void SetNodeTag(uint32_t tag, std::string& id) {
  if (tag != 0) {
    char* const end = id.data() + id.size();
    std::to_chars(end - kNodeTagChars, end, tag, 16);
  }
}

// 0: the id ends with no tag.
inline uint32_t NodeTagOf(std::string_view id) {
  if (id.size() <= kNodeTagChars) {
    return 0;
  }
  uint32_t tag = 0;
  const char* const end = id.data() + id.size();
  return std::from_chars(end - kNodeTagChars, end, tag, 16).ptr == end ? tag : 0;
}

}  // namespace aurora
