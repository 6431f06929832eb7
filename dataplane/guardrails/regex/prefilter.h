// Prefilter: looks for runs of bytes, 32 places at a time. Most texts have none, and then no pattern matches them.
// Source: the "Teddy" search of Hyperscan and of Rust's aho-corasick. Each byte is looked up by its two halves, whose
// tables hold a bit for each of eight groups of runs.
// Thread: immutable. Bounds: kRunsMax.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "dataplane/guardrails/regex/needed.h"

namespace aurora::regex {

class Prefilter {
 public:
  static constexpr size_t kRunsMax = 64;

  // Null: there are too many runs, or this processor cannot look for them fast.
  static std::unique_ptr<const Prefilter> Build(const std::vector<ByteRun>& runs);
  bool Finds(std::string_view text) const;

 private:
  struct Place {
    std::array<uint8_t, 16> low = {};  // the groups that may have a byte with this lower half here
    std::array<uint8_t, 16> high = {};
    std::array<uint64_t, 256> runs = {};  // the runs that have this byte here
  };
  bool FindsAt(const char* at) const;

  std::array<Place, kRunBytes> places_;
};

}  // namespace aurora::regex
