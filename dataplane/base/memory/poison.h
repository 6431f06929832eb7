// Poison and Unpoison: tell AddressSanitizer which bytes of reused memory belong to no object, so that it reports a
// view that outlives its bytes. Without that sanitizer they do nothing. Thread: the one that owns the memory. Bounds:
// the sanitizer works in units of 8 bytes, so up to 7 bytes at the edge of a range may stay accessible.
#pragma once

#include <cstddef>

#if defined(__SANITIZE_ADDRESS__)
#define AURORA_ADDRESS_SANITIZER 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define AURORA_ADDRESS_SANITIZER 1
#endif
#endif

#ifdef AURORA_ADDRESS_SANITIZER
#include <sanitizer/asan_interface.h>
#endif

namespace aurora::memory {

#ifdef AURORA_ADDRESS_SANITIZER
inline constexpr bool kPoisons = true;
inline void Poison(const char* bytes, size_t size) {
  __asan_poison_memory_region(bytes, size);
}
inline void Unpoison(const char* bytes, size_t size) {
  __asan_unpoison_memory_region(bytes, size);
}
inline bool IsPoisoned(const char* byte) {
  return __asan_address_is_poisoned(byte) != 0;
}
#else
inline constexpr bool kPoisons = false;
inline void Poison(const char* /*bytes*/, size_t /*size*/) {}
inline void Unpoison(const char* /*bytes*/, size_t /*size*/) {}
inline bool IsPoisoned(const char* /*byte*/) {
  return false;
}
#endif

}  // namespace aurora::memory
