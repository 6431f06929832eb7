// Needed: short runs of bytes of which each match of a pattern contains one. A text without them needs no regular
// expression.
// Thread: pure. Requires: a pattern that RE2 accepts.
#pragma once

#include <array>
#include <bitset>
#include <string_view>
#include <vector>

namespace aurora::regex {

inline constexpr size_t kRunBytes = 3;

using Bytes = std::bitset<256>;
using ByteRun = std::array<Bytes, kRunBytes>;  // the bytes that may stand in each place

// Each match contains one of these runs. Empty: none is certain, or ordinary text is full of them.
std::vector<ByteRun> Needed(std::string_view pattern, bool ignore_case);

}  // namespace aurora::regex
