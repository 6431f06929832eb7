#include "dataplane/guardrails/engine/clean_texts.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "shared/base/check.h"

namespace aurora::guard {
namespace {

__extension__ using Product = unsigned __int128;

template <size_t N>
std::string_view BytesOf(const std::array<uint64_t, N>& words) {
  return {reinterpret_cast<const char*>(words.data()), sizeof words};
}

// NH of the next 16 bytes.
Product MultiplyPair(const char* bytes, const uint64_t* key) {
  uint64_t first = 0;
  uint64_t second = 0;
  std::memcpy(&first, bytes, sizeof first);
  std::memcpy(&second, bytes + sizeof first, sizeof second);
  return Product{first + key[0]} * (second + key[1]);
}

}  // namespace

CleanTexts::CleanTexts(std::string secret) : secret_(std::move(secret)), buckets_(kTextsMax / kWays) {
  AURORA_CHECK(secret_.size() == kSecretBytes);
  for (size_t i = 0; i < key_.size(); i += sizeof(crypto::Digest) / sizeof(uint64_t)) {
    const crypto::Digest words = crypto::HmacSha256(secret_, std::to_string(i));
    std::memcpy(&key_[i], words.data(), words.size());
  }
}

// The last bytes are padded with zeros. The fingerprint includes the size.
std::array<uint64_t, 2> CleanTexts::Compress(std::string_view block) const {
  constexpr size_t kPairBytes = 2 * sizeof(uint64_t);
  const size_t pairs = block.size() / kPairBytes;
  Product sum = 0;
#pragma GCC unroll 4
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

CleanTexts::Fingerprint CleanTexts::FingerprintOf(const Scope& scope, std::string_view text,
                                                  crypto::Sha256& sha256) const {
  const std::array<uint64_t, 3> head = {uint64_t{scope.checks} << 32 | scope.form, scope.tenant.size(), text.size()};
  sha256.Update(secret_).Update(BytesOf(head)).Update(scope.tenant);
  for (size_t at = 0; at < text.size(); at += sizeof key_) {
    sha256.Update(BytesOf(Compress(text.substr(at, sizeof key_))));
  }
  std::array<uint64_t, 2> words{};
  std::memcpy(words.data(), sha256.Finish().data(), sizeof words);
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
