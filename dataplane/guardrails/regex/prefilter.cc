#include "dataplane/guardrails/regex/prefilter.h"

#include <algorithm>
#include <bit>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace aurora::regex {

#if defined(__x86_64__)

std::unique_ptr<const Prefilter> Prefilter::Build(const std::vector<ByteRun>& runs) {
  constexpr size_t kGroups = 8;
  if (runs.empty() || runs.size() > kRunsMax || __builtin_cpu_supports("avx2") == 0) {
    return nullptr;
  }
  auto out = std::make_unique<Prefilter>();
  for (size_t i = 0; i < runs.size(); ++i) {
    const auto group = static_cast<uint8_t>(1u << (i % kGroups));
    for (size_t place = 0; place < kRunBytes; ++place) {
      for (size_t byte = 0; byte < 256; ++byte) {
        if (runs[i][place][byte]) {
          out->places_[place].low[byte % 16] |= group;
          out->places_[place].high[byte / 16] |= group;
          out->places_[place].runs[byte] |= uint64_t{1} << i;
        }
      }
    }
  }
  return out;
}

__attribute__((target("avx2"))) bool Prefilter::Finds(std::string_view text) const {
  constexpr size_t kStep = sizeof(__m256i);
  constexpr size_t kRead = kStep + kRunBytes - 1;
  const __m256i half = _mm256_set1_epi8(0x0F);
  __m256i low[kRunBytes];
  __m256i high[kRunBytes];
  for (size_t i = 0; i < kRunBytes; ++i) {
    low[i] = _mm256_broadcastsi128_si256(_mm_loadu_si128(reinterpret_cast<const __m128i*>(places_[i].low.data())));
    high[i] = _mm256_broadcastsi128_si256(_mm_loadu_si128(reinterpret_cast<const __m128i*>(places_[i].high.data())));
  }
  std::array<char, kRead> end = {};  // a copy of the last bytes, with zeros after them
  while (text.size() >= kRunBytes) {
    const char* at = text.data();
    if (text.size() < kRead) {
      std::copy(text.begin(), text.end(), end.begin());
      at = end.data();
    }
    __m256i groups = _mm256_set1_epi8(-1);
    for (size_t i = 0; i < kRunBytes; ++i) {
      const __m256i bytes = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(at + i));
      groups = _mm256_and_si256(groups, _mm256_shuffle_epi8(low[i], _mm256_and_si256(bytes, half)));
      groups =
          _mm256_and_si256(groups, _mm256_shuffle_epi8(high[i], _mm256_and_si256(_mm256_srli_epi16(bytes, 4), half)));
    }
    const __m256i none = _mm256_cmpeq_epi8(groups, _mm256_setzero_si256());
    const size_t places = std::min(kStep, text.size() - kRunBytes + 1);
    uint64_t candidates = ~uint64_t{static_cast<uint32_t>(_mm256_movemask_epi8(none))} & ((uint64_t{1} << places) - 1);
    for (; candidates != 0; candidates &= candidates - 1) {
      if (FindsAt(at + std::countr_zero(candidates))) {
        return true;
      }
    }
    text.remove_prefix(places);
  }
  return false;
}

#else

std::unique_ptr<const Prefilter> Prefilter::Build(const std::vector<ByteRun>& /*runs*/) {
  return nullptr;
}

bool Prefilter::Finds(std::string_view /*text*/) const {
  return true;
}

#endif

bool Prefilter::FindsAt(const char* at) const {
  uint64_t runs = ~uint64_t{0};
  for (size_t i = 0; i < kRunBytes; ++i) {
    runs &= places_[i].runs[static_cast<uint8_t>(at[i])];
  }
  return runs != 0;
}

}  // namespace aurora::regex
