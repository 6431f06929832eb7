// The kernels with vector instructions. Source of SkipJsonValue: the masks of "Parsing Gigabytes of JSON per Second"
// (Langdale and Lemire, 2019), without its index of tokens.
#include <algorithm>
#include <bit>

#include "dataplane/base/scan/kernels.h"
#include "dataplane/base/scan/scan.h"
#include "dataplane/base/scan/vector.h"

namespace aurora::scan {

#ifdef AURORA_VECTOR
namespace vectorized {
namespace {

constexpr size_t kBlockBytes = 64;  // a uint64_t has a bit for each
constexpr uint64_t kAll = ~uint64_t{0};
constexpr uint8_t kLastControl = 0x1F;

AURORA_VECTOR inline size_t First(uint64_t bits) {
  return static_cast<size_t>(std::countr_zero(bits));
}

// A body that has just been received is not in the nearest caches, and the processor does not look beyond a page.
AURORA_VECTOR inline void Prefetch(std::string_view text, size_t at) {
  constexpr size_t kAheadBytes = 2048;
  __builtin_prefetch(text.data() + std::min(at + kAheadBytes, text.size()));
}

// The `kSize` bytes from `at` on. Near the end of the text they are a copy, with spaces after it.
template <size_t kSize>
const char* Padded(std::string_view text, size_t at, std::array<char, kSize>& copy) {
  if (text.size() - at >= kSize) [[likely]] {
    return text.data() + at;
  }
  copy.fill(' ');
  std::memcpy(copy.data(), text.data() + at, text.size() - at);
  return copy.data();
}

// `middle`, `last`: positions in `part`.
AURORA_VECTOR inline Vector Candidates(const char* at, const std::array<Vector, 3>& wanted, size_t middle,
                                       size_t last) {
  return (Load(at) == wanted[0]) & (Load(at + middle) == wanted[1]) & (Load(at + last) == wanted[2]);
}

AURORA_VECTOR size_t FindCandidate(std::string_view text, std::string_view part, size_t from) {
  const size_t middle = part.size() / 2;
  const size_t last = part.size() - 1;
  if (text.size() < last + kWidth) {
    return ScalarKernels().find_candidate(text, part, from);
  }
  const std::array<Vector, 3> wanted = {Vector{} + static_cast<int8_t>(part[0]),
                                        Vector{} + static_cast<int8_t>(part[middle]),
                                        Vector{} + static_cast<int8_t>(part[last])};
  const size_t final = text.size() - last - kWidth;  // where the last vector begins
  size_t at = from;
  while (at + kWidth <= final && !Any(Candidates(text.data() + at, wanted, middle, last) |
                                      Candidates(text.data() + at + kWidth, wanted, middle, last))) {
    at += 2 * kWidth;
    Prefetch(text, at);
  }
  for (; at < final + kWidth; at += kWidth) {
    const size_t begin = std::min(at, final);
    if (const uint32_t hits = Bits(Candidates(text.data() + begin, wanted, middle, last)) >> (at - begin); hits != 0) {
      return at + First(hits);
    }
  }
  return kNone;
}

AURORA_VECTOR size_t FindDigitOrAt(std::string_view text, size_t from) {
  size_t at = from;
  for (; at + kWidth <= text.size(); at += kWidth) {
    const Vector bytes = Load(text.data() + at);
    if (const Vector hits = AtMost(bytes ^ '0', 9) | (bytes == '@'); Any(hits)) {
      return at + First(Bits(hits));
    }
  }
  return ScalarKernels().find_digit_or_at(text, at);
}

// Up to the first stop every backslash begins a plain escape. So a quote after a backslash is escaped.
AURORA_VECTOR size_t SkipPlainJson(std::string_view text, size_t from) {
  if (from < text.size() && text[from] == '"') {
    return from;  // a backslash before it belongs to an escape that has ended
  }
  size_t at = from;
  for (; at + kWidth < text.size(); at += kWidth) {
    const Vector bytes = Load(text.data() + at);
    Prefetch(text, at);
    const Vector next = Load(text.data() + at + 1);
    const Vector plain = (next == 'n') | (next == 'r') | (next == 't') | (next == '"');
    const Vector closes = (bytes == '"') & ~(Load(text.data() + at - 1) == '\\');
    if (const Vector stops = closes | ((bytes == '\\') & ~plain) | AtMost(bytes, kLastControl); Any(stops)) {
      return at + First(Bits(stops));
    }
  }
  return ScalarKernels().skip_plain_json(text, at > from && text[at - 1] == '\\' ? at - 1 : at);
}

// The kinds of the bytes of a block.
struct Block {
  uint64_t quotes = 0;
  uint64_t backslashes = 0;
  uint64_t controls = 0;
  uint64_t opening = 0;
  uint64_t closing = 0;
};

// `seen`: collects the bits of all bytes.
AURORA_VECTOR inline Block Classify(const char* at, Vector& seen) {
  Block block;
#pragma GCC unroll 4
  for (size_t i = 0; i < kBlockBytes; i += kWidth) {
    const Vector bytes = Load(at + i);
    seen |= bytes;
    block.quotes |= uint64_t{Bits(bytes == '"')} << i;
    block.backslashes |= uint64_t{Bits(bytes == '\\')} << i;
    block.controls |= uint64_t{Bits(AtMost(bytes, kLastControl))} << i;
    block.opening |= uint64_t{Bits((bytes | 0x20) == '{')} << i;  // also '['
    block.closing |= uint64_t{Bits((bytes | 0x20) == '}')} << i;
  }
  return block;
}

// The bytes that a backslash escapes: those after a run of backslashes of odd length. `carry`: the first byte is
// escaped by the block before, and later: this block escapes the first byte of the next one.
AURORA_VECTOR inline uint64_t Escaped(uint64_t backslashes, uint64_t& carry) {
  constexpr uint64_t kEven = 0x5555'5555'5555'5555;
  const uint64_t active = backslashes & ~carry;
  const uint64_t starts = active & ~(active << 1);
  // Adding the start of a run to the run sets the bit after its end.
  const uint64_t after_even = active + (starts & kEven);
  uint64_t after_odd = 0;
  const bool reaches_end = __builtin_add_overflow(active, starts & ~kEven, &after_odd);
  const uint64_t escaped = (after_even & ~active & ~kEven) | (after_odd & ~active & kEven) | carry;
  carry = reaches_end ? 1 : 0;
  return escaped;
}

// Bit i: the number of bits up to i is odd. So bits are set from an opening quote up to its closing quote.
AURORA_VECTOR inline uint64_t Between(uint64_t quotes) {
#pragma GCC unroll 6
  for (size_t shift = 1; shift < kBlockBytes; shift *= 2) {
    quotes ^= quotes << shift;
  }
  return quotes;
}

// The bit of the bracket that closes the value; 0: it goes on after this block, at the new `depth`.
AURORA_VECTOR inline uint64_t LastBracket(uint64_t opening, uint64_t closing, uint64_t& depth) {
  if (static_cast<uint64_t>(std::popcount(closing)) < depth) [[likely]] {
    depth += static_cast<uint64_t>(std::popcount(opening) - std::popcount(closing));
    return 0;
  }
  for (uint64_t rest = opening | closing; rest != 0; rest &= rest - 1) {
    const uint64_t bracket = rest & -rest;
    depth = (opening & bracket) != 0 ? depth + 1 : depth - 1;
    if (depth == 0) {
      return bracket;
    }
  }
  return 0;
}

// Control characters, and quotes that do not follow exactly one backslash.
AURORA_VECTOR inline Vector MayEndString(const char* at, Vector& seen) {
  const Vector bytes = Load(at);
  const Vector escaped = (Load(at - 1) == '\\') & ~(Load(at - 2) == '\\');
  seen |= bytes;
  return ((bytes == '"') & ~escaped) | AtMost(bytes, kLastControl);
}

// Inside a string: skips the blocks in which it certainly goes on, which is three times as fast as classifying them.
AURORA_VECTOR inline size_t SkipStringBlocks(std::string_view text, size_t at, Vector& seen) {
  for (; at + kBlockBytes <= text.size(); at += kBlockBytes) {
    Prefetch(text, at);
    Vector stops{};
#pragma GCC unroll 4
    for (size_t i = 0; i < kBlockBytes; i += kWidth) {
      stops |= MayEndString(text.data() + at + i, seen);
    }
    if (Any(stops)) {
      break;
    }
  }
  return at;
}

// 1: the byte at `at` is escaped. `carry` tells the same of the byte at `from`.
uint64_t CarryAt(std::string_view text, size_t from, uint64_t carry, size_t at) {
  size_t begin = at;
  while (begin > from && text[begin - 1] == '\\') {
    --begin;
  }
  return (at - begin + (begin == from ? carry : 0)) % 2;
}

AURORA_VECTOR size_t SkipJsonValue(std::string_view text, size_t from, Skipped& skipped) {
  const bool is_string = text[from] == '"';
  std::array<char, kBlockBytes> copy;  // NOLINT(cppcoreguidelines-pro-type-member-init): Padded fills it
  Vector seen{};
  uint64_t before = 0;  // kAll: the block before ended inside a string
  uint64_t carry = 0;
  uint64_t depth = 0;
  for (size_t at = from; at < text.size();) {
    const Block block = Classify(Padded(text, at, copy), seen);
    const uint64_t quotes = block.quotes & ~Escaped(block.backslashes, carry);
    const uint64_t inside = Between(quotes) ^ before;
    const uint64_t ends =
        is_string ? quotes & ~inside : LastBracket(block.opening & ~inside, block.closing & ~inside, depth);
    if ((block.controls & inside & (ends - 1) & ~ends) != 0) {
      break;
    }
    if (ends != 0) {
      skipped.ascii = skipped.ascii && !Any(seen);
      return at + First(ends) + 1;
    }
    at += kBlockBytes;
    before = (inside >> (kBlockBytes - 1)) != 0 ? kAll : 0;
    if (inside == kAll && at < text.size()) {
      const size_t later = SkipStringBlocks(text, at, seen);
      if (skipped.middles != nullptr && later - at > kBlockBytes) {
        skipped.middles->push_back(text.substr(at, later - at - kBlockBytes));
      }
      carry = CarryAt(text, at, carry, later);
      at = later;
    }
  }
  return kNone;
}

constexpr size_t kRunReach = kWidth + RunSet::kFrontBytes - 1;

// The groups that the lower halves of the bytes allow at each position.
AURORA_VECTOR inline Vector GroupsByLow(const RunSet& runs, const char* at) {
  Vector groups = ~Vector{};
#pragma GCC unroll 8
  for (size_t i = 0; i < RunSet::kFrontBytes; ++i) {
    groups &= Lookup(runs.place(i).low, Load(at + i) & 15);
  }
  return groups;
}

// The lower halves alone rule out nearly all positions.
AURORA_VECTOR inline size_t SkipWithoutRuns(const RunSet& runs, std::string_view text, size_t from) {
  const char* at = text.data() + from;
  if (text.size() - from >= kRunReach) {
    const char* const last = text.data() + text.size() - kRunReach;
    while (at <= last && AllZero(GroupsByLow(runs, at))) {
      at += kWidth;
    }
  }
  return static_cast<size_t>(at - text.data());
}

AURORA_VECTOR RunSet::Mask FindRuns(const RunSet& runs, std::string_view text) {
  std::array<char, kRunReach> copy;  // NOLINT(cppcoreguidelines-pro-type-member-init): Padded fills it
  RunSet::Mask found = 0;
  for (size_t at = 0; at < text.size() && found != runs.all(); at += kWidth) {
    at = SkipWithoutRuns(runs, text, at);
    const char* const front = Padded(text, at, copy);
    Vector groups = GroupsByLow(runs, front);
    if (AllZero(groups)) {
      continue;
    }
#pragma GCC unroll 8
    for (size_t i = 0; i < RunSet::kFrontBytes; ++i) {
      groups &= Lookup(runs.place(i).high, UpperHalves(Load(front + i)));
    }
    for (uint32_t hits = Bits(groups != 0); hits != 0 && at + First(hits) < text.size(); hits &= hits - 1) {
      const RunSet::Mask candidates = RunSet::RunsOf(static_cast<uint8_t>(groups[First(hits)]));
      found |= runs.AtFront(text.substr(at + First(hits)), candidates & ~found);
    }
  }
  return found;
}

// Every vector is stored whole. What follows a backslash in it is then overwritten.
AURORA_VECTOR size_t UnescapeShort(std::string_view content, size_t from, char*& out) {
  char* to = out;
  size_t at = from;
  while (at + kWidth + 1 < content.size()) {
    const Vector bytes = Load(content.data() + at);
    std::memcpy(to, &bytes, kWidth);
    const size_t plain = First(Bits(bytes == '\\') | uint64_t{1} << kWidth);
    at += plain;
    to += plain;
    if (std::memcmp(content.data() + at, "\\u", 2) == 0) {
      break;
    }
    const size_t escapes = plain < kWidth ? 1 : 0;  // no processor could predict a branch on it
    *to = kShortEscapes[static_cast<uint8_t>(content[at + 1])];
    at += 2 * escapes;
    to += escapes;
  }
  out = to;
  return ScalarKernels().unescape_short(content, at, out);
}

constexpr Kernels kKernels = {FindCandidate, FindDigitOrAt, SkipPlainJson, SkipJsonValue, FindRuns, UnescapeShort};

}  // namespace
}  // namespace vectorized

const Kernels* VectorKernels() {
  return HasVectors() ? &vectorized::kKernels : nullptr;
}

#else

const Kernels* VectorKernels() {
  return nullptr;
}

#endif

}  // namespace aurora::scan
