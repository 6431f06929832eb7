// Reads decimal digits eight at a time, because the lengths of an embedding's numbers defeat branch prediction.
// Source: "Number Parsing at a Gigabyte per Second" (Lemire, 2021). Thread: pure. Requires: eight readable bytes.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>

namespace aurora::dialect {

static_assert(std::endian::native == std::endian::little);

// The digits at the start of eight bytes.
class EightDigits {
 public:
  static constexpr size_t kBytes = 8;

  explicit EightDigits(const char* at) {
    std::memcpy(&values_, at, kBytes);
    values_ ^= '0' * kEachByte;
    others_ = ((values_ + (0x80 - 10) * kEachByte) | values_) & 0x80 * kEachByte;
  }

  size_t count() const { return static_cast<size_t>(std::countr_zero(others_)) / 8; }
  // Their value as the first eight places of a fraction: "25," is 25 000 000.
  uint64_t padded_value() const {
    uint64_t sums = values_ & (((others_ & -others_) >> 7) - 1);
    sums = (sums * 10 + (sums >> 8)) & 0x00FF'00FF'00FF'00FF;
    sums = (sums * 100 + (sums >> 16)) & 0x0000'FFFF'0000'FFFF;
    return (sums * 10'000 + (sums >> 32)) & 0xFFFF'FFFF;
  }

 private:
  static constexpr uint64_t kEachByte = 0x0101'0101'0101'0101;

  uint64_t values_ = 0;
  uint64_t others_ = 0;  // The first byte that is no digit has the lowest bit that is set.
};

// A number such as -0.0123, with at most 23 places and no exponent. Nearly all numbers of an embedding have this form.
struct Fraction {
  static constexpr ptrdiff_t kReadBytes = 28;  // So many must be readable.

  explicit Fraction(const char* at) : negative(*at == '-'), places(at + static_cast<size_t>(negative) + 2) {
    count = EightDigits(places).count();
    count += count / 8 * EightDigits(places + 8).count();
    count += count / 16 * EightDigits(places + 16).count();
  }

  bool valid() const { return std::memcmp(places - 2, "0.", 2) == 0 && count - 1 < 23 && (*end() | 0x20) != 'e'; }
  const char* end() const { return places + count; }

  bool negative;
  const char* places;
  size_t count = 0;
};

}  // namespace aurora::dialect
