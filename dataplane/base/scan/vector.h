// Vector: the bytes of one register of AVX2 or NEON, with the compiler's operators and the few operations that differ
// by processor. A comparison gives a vector whose bytes are 0 or -1. Only kernels_vector.cc includes this header.
// Thread: pure. Requires: HasVectors(), and AURORA_VECTOR in front of every function that uses a vector.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>

#if defined(__x86_64__)
#include <immintrin.h>
#define AURORA_VECTOR __attribute__((target("avx2,bmi,popcnt")))
#elif defined(__aarch64__) && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
#include <arm_neon.h>
#define AURORA_VECTOR
#endif

#ifdef AURORA_VECTOR
namespace aurora::scan {

#if defined(__x86_64__)

inline constexpr size_t kWidth = 32;
using Vector = int8_t __attribute__((vector_size(kWidth)));

inline bool HasVectors() {
  return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi") && __builtin_cpu_supports("popcnt");
}
// Bit i: byte i is negative.
AURORA_VECTOR inline uint32_t Bits(Vector bytes) {
  return static_cast<uint32_t>(_mm256_movemask_epi8(reinterpret_cast<__m256i>(bytes)));
}
// As Bits(bytes) != 0.
AURORA_VECTOR inline bool Any(Vector bytes) {
  return Bits(bytes) != 0;
}
AURORA_VECTOR inline bool AllZero(Vector bytes) {
  return _mm256_testz_si256(reinterpret_cast<__m256i>(bytes), reinterpret_cast<__m256i>(bytes)) != 0;
}
// Byte i is table[indexes[i]]. Requires: the indexes are below 16.
AURORA_VECTOR inline Vector Lookup(const std::array<uint8_t, 16>& table, Vector indexes) {
  const __m256i both = _mm256_broadcastsi128_si256(_mm_loadu_si128(reinterpret_cast<const __m128i*>(table.data())));
  return reinterpret_cast<Vector>(_mm256_shuffle_epi8(both, reinterpret_cast<__m256i>(indexes)));
}
// As Lookup by the lower halves of the bytes, but 0 for bytes above 127.
AURORA_VECTOR inline Vector LookupAscii(const std::array<uint8_t, 16>& table, Vector bytes) {
  return Lookup(table, bytes);
}
// Hides a value from the optimizer. GCC otherwise rebuilds constants inside loops, and turns `a & ~b` of two
// comparisons into three instructions.
AURORA_VECTOR inline Vector Opaque(Vector bytes) {
  asm("" : "+x"(bytes));
  return bytes;
}

#else

inline constexpr size_t kWidth = 16;
using Vector = int8_t __attribute__((vector_size(kWidth)));

inline bool HasVectors() {
  return true;
}
inline uint32_t Bits(Vector bytes) {
  const uint8x16_t weights = {1, 2, 4, 8, 16, 32, 64, 128, 1, 2, 4, 8, 16, 32, 64, 128};
  const uint8x16_t bits = vandq_u8(vcltzq_s8(reinterpret_cast<int8x16_t>(bytes)), weights);
  return vaddv_u8(vget_low_u8(bits)) | uint32_t{vaddv_u8(vget_high_u8(bits))} << 8;
}
inline bool Any(Vector bytes) {
  return vminvq_s8(reinterpret_cast<int8x16_t>(bytes)) < 0;
}
inline bool AllZero(Vector bytes) {
  return vmaxvq_u8(reinterpret_cast<uint8x16_t>(bytes)) == 0;
}
inline Vector Lookup(const std::array<uint8_t, 16>& table, Vector indexes) {
  return reinterpret_cast<Vector>(vqtbl1q_u8(vld1q_u8(table.data()), reinterpret_cast<uint8x16_t>(indexes)));
}
inline Vector LookupAscii(const std::array<uint8_t, 16>& table, Vector bytes) {
  return Lookup(table, bytes & static_cast<int8_t>(0x8F));
}
inline Vector Opaque(Vector bytes) {
  return bytes;
}

#endif

using UnsignedVector = uint8_t __attribute__((vector_size(kWidth)));

AURORA_VECTOR inline Vector Load(const char* at) {
  Vector bytes;
  std::memcpy(&bytes, at, kWidth);
  return bytes;
}
AURORA_VECTOR inline Vector Splat(int byte) {
  return Opaque(Vector{} + static_cast<int8_t>(byte));
}
// Compares the bytes without their sign.
AURORA_VECTOR inline Vector AtMost(Vector bytes, uint8_t most) {
  return reinterpret_cast<UnsignedVector>(bytes) <= most;
}
AURORA_VECTOR inline Vector UpperHalves(Vector bytes) {
  return reinterpret_cast<Vector>(reinterpret_cast<UnsignedVector>(bytes) >> 4);
}

}  // namespace aurora::scan
#endif
