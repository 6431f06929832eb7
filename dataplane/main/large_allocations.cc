// Replaces operator new in the programs with a data plane, so that every string of several megabytes gets huge pages.
// Pure modules write such strings, and cannot ask the kernel for that. Thread: any.
// A sanitizer keeps its own operator, with which it checks each delete.
#include <cstddef>
#include <cstdlib>
#include <new>

#include "dataplane/server/loop/huge_pages.h"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define AURORA_SANITIZED 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define AURORA_SANITIZED 1
#endif
#endif

#ifndef AURORA_SANITIZED
// simdjson reports a lack of memory through this form, whose default would call the next one and abort.
void* operator new(size_t size, const std::nothrow_t& /*tag*/) noexcept {
  void* const memory = std::malloc(size == 0 ? 1 : size);
  aurora::loop::PreferHugePages({static_cast<char*>(memory), memory == nullptr ? 0 : size});
  return memory;
}

void* operator new[](size_t size, const std::nothrow_t& tag) noexcept {
  return operator new(size, tag);
}

void* operator new(size_t size) {
  void* const memory = operator new(size, std::nothrow);
  if (memory == nullptr) [[unlikely]] {
    std::abort();  // Nothing catches std::bad_alloc.
  }
  return memory;
}

void operator delete(void* memory) noexcept {
  std::free(memory);
}

void operator delete(void* memory, size_t /*size*/) noexcept {
  std::free(memory);
}
#endif
