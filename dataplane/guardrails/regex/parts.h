// PatternReader: takes an RE2 pattern apart, so that it can be rewritten or looked into.
// Source: https://github.com/google/re2/wiki/Syntax. Thread: pure. Requires: a pattern that RE2 accepts.
#pragma once

#include <cstdint>
#include <string_view>

namespace aurora::regex {

struct PatternPart {
  enum class Kind : uint8_t {
    kCharacter,  // stands for itself
    kEscape,     // \d, \pN, \x41, \., but also \b and \z
    kClass,      // [a-z] or a dot
    kEnd,        // $
    kBegin,      // ^ or \A
    kRepeat,     // *, + or {2,3}; a question mark after it is a part of its own
    kOpen,       // "(", "(?:", "(?i:" or "(?P<name>"
    kFlags,      // (?i)
    kClose,
    kOr,
  };
  Kind kind;
  std::string_view text;
};

class PatternReader {
 public:
  explicit PatternReader(std::string_view pattern) : rest_(pattern) {}
  // False: the pattern has ended.
  bool Next(PatternPart& part);

 private:
  std::string_view Take(size_t size);
  PatternPart Escape();
  PatternPart Group();

  std::string_view rest_;
  bool quoted_ = false;  // between \Q and \E
};

}  // namespace aurora::regex
