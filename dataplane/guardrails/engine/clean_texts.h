// CleanTexts: remembers which texts have passed their checks unchanged. An agent resends its whole conversation in
// every turn, so nearly all of a request was checked before.
// Source: a text is known by a fingerprint as in UMAC (RFC 4418): NH with 64-bit words compresses each block, and
// SipHash joins the results with the secret. Without the secret, two texts get the same fingerprint with a probability
// of 2^-63, whoever chooses them. No text is kept.
// Thread: any, without a lock. Bounds: kTextsMax, in 8 bytes each; a new text then displaces an older one.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace aurora::guard {

class CleanTexts {
 public:
  static constexpr size_t kSecretBytes = 32;
  static constexpr size_t kTextsMax = size_t{1} << 18;
  // A shorter text is checked faster than it is looked up.
  static constexpr size_t kTextBytesMin = 256;

  struct Fingerprint {
    uint64_t place = 0;
    uint64_t tag = 0;  // odd

    bool operator==(const Fingerprint&) const = default;
    // Stands for the same text if it has passed all but this many of the last stages.
    Fingerprint Except(size_t stages) const { return {place, tag + 2 * stages}; }
  };
  // What the result of a check depends on besides the text, and whose text it is.
  struct Scope {
    static constexpr uint32_t kFirstMessageForm = 1U << 16;  // above the forms of texts

    uint32_t checks = 0;  // Checks::number
    uint32_t form = 0;    // how the text is read
    // Tenants share nothing, so that none can tell from the time of a request what another has sent.
    std::string_view tenant;
  };

  // `secret`: kSecretBytes random bytes that never leave the process.
  explicit CleanTexts(std::string_view secret);

  Fingerprint FingerprintOf(const Scope& scope, std::string_view text) const;
  bool Contains(const Fingerprint& text) const;
  void Add(const Fingerprint& text);

  // A guess at the size of the message that follows the one with this tag. It may be any number.
  size_t SizeAfter(uint64_t tag) const { return sizes_[tag / 2 % kSizes].load(std::memory_order_relaxed); }
  void SetSizeAfter(uint64_t tag, size_t size) {
    sizes_[tag / 2 % kSizes].store(static_cast<uint32_t>(size), std::memory_order_relaxed);
  }

 private:
  static constexpr size_t kBlockWords = 512;
  static constexpr size_t kSizes = size_t{1} << 16;
  static constexpr size_t kWays = 8;  // a cache line

  // The most recently added text is first. 0: none.
  struct alignas(kWays * sizeof(uint64_t)) Bucket {
    std::array<std::atomic<uint64_t>, kWays> tags;
  };

  std::array<uint64_t, 2> Compress(std::string_view block) const;

  std::array<uint64_t, 2> join_key_{};       // of SipHash
  std::array<uint64_t, kBlockWords> key_{};  // of NH
  std::vector<Bucket> buckets_;
  std::vector<std::atomic<uint32_t>> sizes_;
};

}  // namespace aurora::guard
