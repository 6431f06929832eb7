// The kernels with AVX2 or NEON.
#include <algorithm>

#include "dataplane/base/scan/blocks.h"
#include "dataplane/base/scan/kernels.h"
#include "dataplane/base/scan/scan.h"
#include "dataplane/base/scan/vector.h"

namespace aurora::scan {

#ifdef AURORA_VECTOR
namespace vectorized {
namespace {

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

AURORA_VECTOR inline Vector Digits(const char* at) {
  return AtMost(Load(at) ^ '0', 9);
}

AURORA_VECTOR size_t FindDigitOrAt(std::string_view text, size_t from, LoneDigits lone) {
  size_t at = from;
  for (; at + kWidth + kDigitReach <= text.size(); at += kWidth) {
    const char* const bytes = text.data() + at;
    Vector wanted = lone == LoneDigits::kFind ? ~Vector{} : Vector{};
#pragma GCC unroll 4
    for (size_t i = 1; i <= kDigitReach; ++i) {
      wanted |= Digits(bytes + i);
    }
    if (const Vector hits = (Digits(bytes) & wanted) | (Load(bytes) == '@'); Any(hits)) {
      return at + First(Bits(hits));
    }
  }
  return ScalarKernels().find_digit_or_at(text, at, lone);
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

struct BlockReader {
  AURORA_VECTOR Block Read(size_t at) {
    std::array<char, kBlockBytes> copy;  // NOLINT(cppcoreguidelines-pro-type-member-init): Padded fills it
    return Classify(Padded(text, at, copy), seen);
  }
  AURORA_VECTOR size_t SkipString(size_t at) { return SkipStringBlocks(text, at, seen); }
  AURORA_VECTOR bool ascii() const { return !Any(seen); }

  Vector seen;
  std::string_view text;
};

[[gnu::flatten]] AURORA_VECTOR size_t SkipJsonValue(std::string_view text, size_t from, Skipped& skipped) {
  BlockReader reader{Vector{}, text};
  return SkipJsonValueWith(reader, text, from, skipped);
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
