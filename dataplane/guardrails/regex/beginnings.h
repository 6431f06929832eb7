// Beginnings: a trie of the first bytes with which a match of some patterns can begin. Most parts of a stream have
// none, and then need no regular expression. Thread: immutable. Bounds: kFirstBytesMax, kDepthMax.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

namespace aurora::regex {

class Beginnings {
 public:
  // If more bytes can begin a match, nearly every text has a beginning.
  static constexpr size_t kFirstBytesMax = 24;
  static constexpr size_t kDepthMax = 4;

  // `begins` tells whether a match can begin with some bytes of ASCII. `ascii`: no match begins with another byte.
  // Null: there are too many first bytes.
  static std::unique_ptr<const Beginnings> Find(const std::function<bool(std::string_view)>& begins, bool ascii);

  // The first position at which a match may begin, with whatever follows the text; text.size(): there is none.
  size_t FirstIn(std::string_view text) const;

 private:
  static constexpr size_t kAscii = 128;
  // What a node has for a byte instead of the index of the next node.
  static constexpr uint8_t kNoMatch = 0;
  static constexpr uint8_t kUnknown = 0xFF;

  uint8_t after_other_bytes_ = kUnknown;                                 // for first bytes that are not ASCII
  std::array<std::array<uint8_t, kAscii>, 1 + kFirstBytesMax> nodes_{};  // the root is first
};

}  // namespace aurora::regex
