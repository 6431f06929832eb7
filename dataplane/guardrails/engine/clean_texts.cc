#include "dataplane/guardrails/engine/clean_texts.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "shared/base/check.h"
#include "shared/crypto/sha256.h"
#include "shared/crypto/siphash.h"

namespace aurora::guard {
namespace {

__extension__ using Product = unsigned __int128;

// NH of the next 16 bytes.
Product MultiplyPair(const char* bytes, const uint64_t* key) {
  uint64_t first = 0;
  uint64_t second = 0;
  std::memcpy(&first, bytes, sizeof first);
  std::memcpy(&second, bytes + sizeof first, sizeof second);
  return Product{first + key[0]} * (second + key[1]);
}

}  // namespace

CleanTexts::CleanTexts(std::string_view secret) : buckets_(kTextsMax / kWays), sizes_(kSizes) {
  AURORA_CHECK(secret.size() == kSecretBytes);
  std::memcpy(join_key_.data(), crypto::HmacSha256(secret, "join").data(), sizeof join_key_);
  for (size_t i = 0; i < key_.size(); i += sizeof(crypto::Digest) / sizeof(uint64_t)) {
    const crypto::Digest words = crypto::HmacSha256(secret, std::to_string(i));
    std::memcpy(&key_[i], words.data(), words.size());
  }
}

// The last bytes are padded with zeros. The fingerprint includes the size.
std::array<uint64_t, 2> CleanTexts::Compress(std::string_view block) const {
  constexpr size_t kPairBytes = 2 * sizeof(uint64_t);
  const size_t pairs = block.size() / kPairBytes;
  Product sum = 0;
#pragma GCC unroll 8
  for (size_t i = 0; i < pairs; ++i) {
    sum += MultiplyPair(block.data() + i * kPairBytes, &key_[2 * i]);
  }
  if (block.size() % kPairBytes != 0) {
    std::array<char, kPairBytes> rest{};
    block.copy(rest.data(), rest.size(), pairs * kPairBytes);
    sum += MultiplyPair(rest.data(), &key_[2 * pairs]);
  }
  return {static_cast<uint64_t>(sum), static_cast<uint64_t>(sum >> 64)};
}

[[gnu::flatten]] CleanTexts::Fingerprint CleanTexts::FingerprintOf(const Scope& scope, std::string_view text) const {
  crypto::SipHash128 hash(join_key_);
  hash.Add(uint64_t{scope.checks} << 32 | scope.form);
  for (const std::string_view part : {scope.tenant, text}) {
    hash.Add(part.size());
    for (size_t at = 0; at < part.size(); at += sizeof key_) {
      const auto [low, high] = Compress(part.substr(at, sizeof key_));
      hash.Add(low);
      hash.Add(high);
    }
  }
  const crypto::SipHash128::Words words = hash.Finish();
  const uint64_t place = words[0] % (kTextsMax / kWays);
  __builtin_prefetch(&buckets_[place]);  // the table is too large for the nearest caches
  return {place, words[1] | 1};
}

bool CleanTexts::Contains(const Fingerprint& text) const {
  return std::ranges::any_of(buckets_[text.place].tags, [&text](const std::atomic<uint64_t>& tag) {
    return tag.load(std::memory_order_relaxed) == text.tag;
  });
}

// If two threads add to one bucket at once, a text may be forgotten or be there twice. No other tag can arise.
void CleanTexts::Add(const Fingerprint& text) {
  uint64_t moved = text.tag;
  for (std::atomic<uint64_t>& tag : buckets_[text.place].tags) {
    const uint64_t older = tag.load(std::memory_order_relaxed);
    tag.store(std::exchange(moved, older), std::memory_order_relaxed);
    if (older == text.tag) {
      return;
    }
  }
}

}  // namespace aurora::guard
