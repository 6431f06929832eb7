// Mutant: whether the mistake of that number is switched on. Only in the copy of the tree that run.py makes: there each
// line with a mistake asks it which of two ways to go.
// Source: ours. Thread: any. The number is in the environment (AURORA_MUTANT) and is read once; 0, nobody's, is none.
#pragma once

#include <cstdlib>

namespace aurora {

inline bool Mutant(long number) {
  static const long on = [] {
    const char* const text = std::getenv("AURORA_MUTANT");  // NOLINT(concurrency-mt-unsafe): It is read only once.
    return text == nullptr ? 0L : std::strtol(text, nullptr, 10);
  }();
  return on == number;
}

}  // namespace aurora
