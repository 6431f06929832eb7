#include "dataplane/http/payload/json_skip.h"

#include <cstdint>

#include "dataplane/http/payload/json_impl.h"
#include "shared/base/check.h"

#ifdef __x86_64__
#include <immintrin.h>
#endif

namespace aurora::llm {

#ifdef __x86_64__
#define AURORA_SKIP_TARGET __attribute__((target("avx2,pclmul,bmi,popcnt")))

namespace {

constexpr size_t kBlockBytes = 64;
constexpr uint64_t kAll = ~uint64_t{0};
constexpr uint64_t kEven = 0x5555'5555'5555'5555;

// 64 bytes. A mask has one bit for each of them.
struct Block {
  __m256i low;
  __m256i high;
};

AURORA_SKIP_TARGET inline uint64_t Mask(__m256i low, __m256i high) {
  return static_cast<uint32_t>(_mm256_movemask_epi8(low)) | uint64_t{static_cast<uint32_t>(_mm256_movemask_epi8(high))}
                                                                << 32;
}

AURORA_SKIP_TARGET inline uint64_t Equal(const Block& block, char c) {
  const __m256i all = _mm256_set1_epi8(c);
  return Mask(_mm256_cmpeq_epi8(block.low, all), _mm256_cmpeq_epi8(block.high, all));
}

// The characters that a backslash escapes: those after a run of backslashes of odd length. `carry`: the first character
// is escaped by the block before, and later: this block escapes the first character of the next one.
AURORA_SKIP_TARGET inline uint64_t Escaped(uint64_t backslashes, uint64_t& carry) {
  const uint64_t active = backslashes & ~carry;
  const uint64_t starts = active & ~(active << 1);
  // Adding the start of a run to the run sets the bit after its end.
  const uint64_t after_even = active + (starts & kEven);
  unsigned long long after_odd = 0;
  const bool reaches_end = __builtin_add_overflow(active, starts & ~kEven, &after_odd);
  const uint64_t escaped = (after_even & ~active & ~kEven) | (after_odd & ~active & kEven) | carry;
  carry = reaches_end ? 1 : 0;
  return escaped;
}

// Bit i: the number of bits up to i, odd or even. So a bit is set from an opening quote up to its closing quote.
AURORA_SKIP_TARGET inline uint64_t Between(uint64_t quotes) {
  return static_cast<uint64_t>(
      _mm_cvtsi128_si64(_mm_clmulepi64_si128(_mm_set_epi64x(0, static_cast<int64_t>(quotes)), _mm_set1_epi8(-1), 0)));
}

// The position after the bracket that closes the value; 0: it goes on after this block.
size_t EndOf(uint64_t open, uint64_t close, uint64_t depth) {
  for (uint64_t rest = open | close; rest != 0; rest &= rest - 1) {
    const uint64_t bracket = rest & -rest;
    depth = (open & bracket) != 0 ? depth + 1 : depth - 1;
    if (depth == 0) {
      return static_cast<size_t>(__builtin_ctzll(bracket)) + 1;
    }
  }
  return 0;
}

// Whether a string has a control character within the first `size` bytes of the block.
AURORA_SKIP_TARGET inline bool HasControl(const Block& block, uint64_t inside, size_t size) {
  const __m256i last_control = _mm256_set1_epi8(0x1F);
  const __m256i low = _mm256_cmpeq_epi8(_mm256_min_epu8(block.low, last_control), block.low);
  const __m256i high = _mm256_cmpeq_epi8(_mm256_min_epu8(block.high, last_control), block.high);
  if (_mm256_testz_si256(_mm256_or_si256(low, high), last_control) != 0) {
    return false;
  }
  const uint64_t valid = size >= kBlockBytes ? kAll : (uint64_t{1} << size) - 1;
  return (Mask(low, high) & inside & valid) != 0;
}

AURORA_SKIP_TARGET size_t Skip(std::string_view text, size_t from, bool& ascii) {
  const bool is_string = text[from] == '"';
  const __m256i letter_bit = _mm256_set1_epi8(0x20);
  __m256i seen = _mm256_setzero_si256();
  uint64_t before = 0;  // kAll: the block before ended inside a string
  uint64_t carry = 0;
  uint64_t depth = 0;
  size_t end = kNoEnd;
  for (size_t at = from; at < text.size() && end == kNoEnd; at += kBlockBytes) {
    const auto* bytes = reinterpret_cast<const __m256i*>(text.data() + at);
    const Block block{_mm256_loadu_si256(bytes), _mm256_loadu_si256(bytes + 1)};
    seen = _mm256_or_si256(seen, _mm256_or_si256(block.low, block.high));
    const uint64_t quotes = Equal(block, '"') & ~Escaped(Equal(block, '\\'), carry);
    const uint64_t inside = Between(quotes) ^ before;
    before = (inside >> 63) != 0 ? kAll : 0;
    if (is_string) {
      if (const uint64_t closing = quotes & ~inside; closing != 0) {
        end = at + static_cast<size_t>(__builtin_ctzll(closing)) + 1;
      }
    } else if (inside != kAll) {
      const Block lower{_mm256_or_si256(block.low, letter_bit), _mm256_or_si256(block.high, letter_bit)};
      const uint64_t open = Equal(lower, '{') & ~inside;  // also '['
      const uint64_t close = Equal(lower, '}') & ~inside;
      const auto closed = static_cast<uint64_t>(__builtin_popcountll(close));
      if (closed >= depth && close != 0) {  // rare: most blocks cannot close all that is open
        if (const size_t size = EndOf(open, close, depth); size != 0) {
          end = at + size;
        }
      }
      depth += static_cast<uint64_t>(__builtin_popcountll(open)) - closed;
    }
    if (HasControl(block, inside, (end == kNoEnd ? text.size() : end) - at)) {
      return kNoEnd;
    }
  }
  ascii = _mm256_movemask_epi8(seen) == 0;
  return end;
}

}  // namespace

bool CanSkipJson() {
  static const bool can = __builtin_cpu_supports("avx2") && __builtin_cpu_supports("pclmul") &&
                          __builtin_cpu_supports("bmi") && __builtin_cpu_supports("popcnt");
  return can;
}

size_t SkipJson(std::string_view text, size_t from) {
  bool ascii = true;
  const size_t end = Skip(text, from, ascii);
  if (end == kNoEnd || end > text.size() || (!ascii && !simdjson::validate_utf8(text.data() + from, end - from))) {
    return kNoEnd;
  }
  return end;
}

#else

bool CanSkipJson() {
  return false;
}
size_t SkipJson(std::string_view, size_t) {
  AURORA_CHECK(CanSkipJson());
  return kNoEnd;
}

#endif

}  // namespace aurora::llm
