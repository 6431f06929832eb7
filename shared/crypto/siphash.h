// SipHash128: a keyed pseudorandom function for short inputs that consist of 64-bit words.
// Source: SipHash-2-4 with 128 bits of output (Aumasson and Bernstein, 2012); a word stands for its little-endian
// bytes. OpenSSL offers it only through a context that is allocated. Thread: one at a time.
#pragma once

#include <array>
#include <bit>
#include <cstdint>

namespace aurora::crypto {

class SipHash128 {
 public:
  using Words = std::array<uint64_t, 2>;

  explicit SipHash128(const Words& key)
      : v0_(key[0] ^ 0x736f6d6570736575),
        v1_(key[1] ^ 0x646f72616e646f6d ^ 0xee),
        v2_(key[0] ^ 0x6c7967656e657261),
        v3_(key[1] ^ 0x7465646279746573) {}

  void Add(uint64_t word) {
    v3_ ^= word;
    Rounds(2);
    v0_ ^= word;
    bytes_ += sizeof word;
  }
  // Ends the use of this object.
  Words Finish() {
    Add(bytes_ << 56);
    v2_ ^= 0xee;
    Rounds(4);
    const uint64_t first = v0_ ^ v1_ ^ v2_ ^ v3_;
    v1_ ^= 0xdd;
    Rounds(4);
    return {first, v0_ ^ v1_ ^ v2_ ^ v3_};
  }

 private:
  void Rounds(int count) {
#pragma GCC unroll 4
    for (int i = 0; i < count; ++i) {
      v0_ += v1_;
      v2_ += v3_;
      v1_ = std::rotl(v1_, 13) ^ v0_;
      v3_ = std::rotl(v3_, 16) ^ v2_;
      v0_ = std::rotl(v0_, 32) + v3_;
      v2_ += v1_;
      v1_ = std::rotl(v1_, 17) ^ v2_;
      v3_ = std::rotl(v3_, 21) ^ v0_;
      v2_ = std::rotl(v2_, 32);
    }
  }

  uint64_t v0_;
  uint64_t v1_;
  uint64_t v2_;
  uint64_t v3_;
  uint64_t bytes_ = 0;
};

}  // namespace aurora::crypto
