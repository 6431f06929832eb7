// CheckLinear: fails if a fuzz target's work exceeds a constant times its input.
// A fuzzer's inputs are too short to show quadratic work, so some are stretched: a part of the input, chosen by its
// hash, is repeated until the whole has kStretchedBytes. Work is the thread's CPU time, which other processes do not
// add to.
#pragma once

#include <algorithm>
#include <cstdint>
#include <ctime>
#include <functional>
#include <string>
#include <string_view>

#include "shared/base/check.h"

namespace aurora::fuzz {

inline constexpr size_t kStretchedBytes = size_t{128} << 10;
// Without sanitizers, the slowest target needs under 2000.
inline constexpr int64_t kNanosPerByte = 60'000;
inline constexpr int64_t kExtraNanos = 100'000'000;

inline int64_t ThreadNanos() {
  timespec now{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

// The repeated part reaches from one comma to a later one if it can, because that often keeps JSON valid.
inline std::string Stretched(std::string_view input, size_t hash) {
  size_t begin = hash % input.size();
  size_t end = std::min(input.size(), begin + 1 + (hash >> 20U) % 64);
  if (const size_t comma = input.find(',', end); (hash >> 40U) % 2 == 0 && comma != std::string_view::npos) {
    begin = input.find(',', begin);
    end = std::min(input.find(',', std::max(comma, begin + 1)), input.size());
  }
  std::string out(input.substr(0, begin));
  while (out.size() < kStretchedBytes) {
    out += input.substr(begin, end - begin);
  }
  return out.append(input.substr(begin));
}

inline void CheckLinear(std::string_view input, const std::function<void(std::string_view)>& run) {
  constexpr size_t kStretchEvery = 64;
  const auto fast = [&run](std::string_view text) {
    const int64_t began = ThreadNanos();
    run(text);
    return ThreadNanos() - began <= kExtraNanos + kNanosPerByte * static_cast<int64_t>(text.size());
  };
  const auto check = [&fast](std::string_view text) { AURORA_CHECK(fast(text) || fast(text) || fast(text)); };
  check(input);
  if (const size_t hash = std::hash<std::string_view>()(input); !input.empty() && hash % kStretchEvery == 0) {
    check(Stretched(input, hash / kStretchEvery));
  }
}

}  // namespace aurora::fuzz
