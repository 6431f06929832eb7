// Beginnings: the first two bytes with which a match of some patterns can begin. Most parts of a stream have none, and
// then need no regular expression.
// Thread: immutable. Bounds: kFirstBytesMax.
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>

namespace aurora::regex {

class Beginnings {
 public:
  // If more bytes can begin a match, nearly every text has a beginning.
  static constexpr size_t kFirstBytesMax = 24;

  // `begins` tells whether a match can begin with one or two bytes of ASCII. Null: there are too many first bytes.
  static std::unique_ptr<const Beginnings> Find(const std::function<bool(std::string_view)>& begins);

  // The first position at which a match may begin, with whatever follows the text; text.size(): there is none.
  size_t FirstIn(std::string_view text) const;

 private:
  static constexpr size_t kAscii = 128;

  std::bitset<kAscii> first_;
  std::array<std::bitset<kAscii>, kAscii> second_;  // by the first byte
};

}  // namespace aurora::regex
