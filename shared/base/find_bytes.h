// FindBytes: a substring search for large texts that a client has chosen. std::string_view::find restarts at every
// occurrence of the first byte, which makes it a hundred times slower on a text that consists of that byte.
// Thread: pure.
#pragma once

#include <cstddef>
#include <cstring>
#include <string_view>

namespace aurora {

// As text.find(part, from).
inline size_t FindBytes(std::string_view text, std::string_view part, size_t from = 0) {
  const void* const hit =
      from >= text.size() ? nullptr : ::memmem(text.data() + from, text.size() - from, part.data(), part.size());
  return hit == nullptr ? std::string_view::npos : static_cast<size_t>(static_cast<const char*>(hit) - text.data());
}

}  // namespace aurora
