// Lower case for names that people type, independent of the locale. Thread: pure functions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "shared/base/utf8.h"

namespace aurora {
namespace lower_case_internal {

// Capitals from `first` to `last`, at every `step`th code point. Source: the simple case folding of Unicode, for the
// Latin, Greek, Cyrillic and Armenian scripts.
struct Capitals {
  int32_t first;
  int32_t last;
  int32_t step;
  int32_t to_lower;
};
inline constexpr Capitals kCapitals[] = {
    {'A', 'Z', 1, 32},      {0xC0, 0xD6, 1, 32},    {0xD8, 0xDE, 1, 32},        {0x100, 0x12E, 2, 1},
    {0x132, 0x136, 2, 1},   {0x139, 0x147, 2, 1},   {0x14A, 0x176, 2, 1},       {0x178, 0x178, 1, -121},
    {0x179, 0x17D, 2, 1},   {0x1A0, 0x1A4, 2, 1},   {0x1AF, 0x1AF, 1, 1},       {0x1CD, 0x1DB, 2, 1},
    {0x1DE, 0x1EE, 2, 1},   {0x1F8, 0x21E, 2, 1},   {0x386, 0x386, 1, 38},      {0x388, 0x38A, 1, 37},
    {0x38C, 0x38C, 1, 64},  {0x38E, 0x38F, 1, 63},  {0x391, 0x3A1, 1, 32},      {0x3A3, 0x3AB, 1, 32},
    {0x3C2, 0x3C2, 1, 1},   {0x400, 0x40F, 1, 80},  {0x410, 0x42F, 1, 32},      {0x460, 0x480, 2, 1},
    {0x48A, 0x4BE, 2, 1},   {0x4C1, 0x4CD, 2, 1},   {0x4D0, 0x52E, 2, 1},       {0x531, 0x556, 1, 48},
    {0x1E00, 0x1E94, 2, 1}, {0x1EA0, 0x1EFE, 2, 1}, {0x1E9E, 0x1E9E, 1, -7615}, {0xFF21, 0xFF3A, 1, 32},
};

inline int32_t LowerCase(int32_t code) {
  for (const Capitals& range : kCapitals) {
    if (code >= range.first && code <= range.last && (code - range.first) % range.step == 0) {
      return code + range.to_lower;
    }
  }
  return code;
}

}  // namespace lower_case_internal

// `character`: one valid sequence.
inline void AppendLowerCase(std::string_view character, std::string& out) {
  constexpr size_t kLongestCapital = 3;
  if (character.size() > kLongestCapital) {
    out += character;
    return;
  }
  int32_t code = static_cast<unsigned char>(character[0]) & (character.size() == 1 ? 0x7F : 0x7F >> character.size());
  for (const char next : character.substr(1)) {
    code = code << 6 | (next & 0x3F);
  }
  code = lower_case_internal::LowerCase(code);
  const int more = code < 0x80 ? 0 : code < 0x800 ? 1 : 2;
  out += static_cast<char>((more == 0 ? 0 : more == 1 ? 0xC0 : 0xE0) | code >> (6 * more));
  for (int i = more - 1; i >= 0; --i) {
    out += static_cast<char>(0x80 | (code >> (6 * i) & 0x3F));
  }
}

// Bytes that are not UTF-8 stay as they are.
inline std::string Utf8ToLower(std::string_view text) {
  std::string lower;
  lower.reserve(text.size());
  while (!text.empty()) {
    const size_t length = static_cast<unsigned char>(text[0]) < 0x80 ? 1 : Utf8SequenceLength(text);
    if (length > 1) {
      AppendLowerCase(text.substr(0, length), lower);
    } else {
      lower += text[0] >= 'A' && text[0] <= 'Z' ? static_cast<char>(text[0] - 'A' + 'a') : text[0];
    }
    text.remove_prefix(std::max<size_t>(length, 1));
  }
  return lower;
}

}  // namespace aurora
