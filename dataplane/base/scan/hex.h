// Reads the digits of a JSON escape. Some encoders write every character outside ASCII as one. Thread: pure.
#pragma once

#include <array>
#include <cstdint>

namespace aurora::scan {

// The value of the four hexadecimal digits at `at`. Negative: one of the bytes is no such digit.
inline int32_t ValueOfHex4(const char* at) {
  static constexpr std::array<int16_t, 256> kValues = [] {
    std::array<int16_t, 256> table{};
    table.fill(-1);
    for (int16_t value = 0; value < 16; ++value) {
      table[static_cast<uint8_t>("0123456789abcdef"[value])] = value;
      table[static_cast<uint8_t>("0123456789ABCDEF"[value])] = value;
    }
    return table;
  }();
  const auto digit = [at](int index) { return kValues[static_cast<uint8_t>(at[index])]; };
  return digit(0) * 0x1000 | digit(1) * 0x100 | digit(2) * 0x10 | digit(3);
}

}  // namespace aurora::scan
