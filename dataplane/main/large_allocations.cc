// Replaces operator new in the programs with a data plane, so that every large buffer comes from LargeBlocks. Pure
// modules write such buffers, and can neither take a lock nor advise the kernel. Thread: any.
// A sanitizer keeps its own operator, with which it checks each delete.
#include <cstddef>
#include <cstdlib>
#include <new>

#include <malloc.h>

#include "dataplane/server/loop/large_blocks.h"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define AURORA_SANITIZED 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define AURORA_SANITIZED 1
#endif
#endif

#ifndef AURORA_SANITIZED
using aurora::loop::LargeBlocks;

// simdjson reports a lack of memory through this form, whose default would call the next one and abort.
void* operator new(size_t size, const std::nothrow_t& /*tag*/) noexcept {
  if (size >= LargeBlocks::kBytesMin) [[unlikely]] {
    return LargeBlocks::OfProcess().Take(size);
  }
  return std::malloc(size == 0 ? 1 : size);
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

void operator delete(void* memory, size_t size) noexcept {
  if (size >= LargeBlocks::kBytesMin && memory != nullptr) [[unlikely]] {
    LargeBlocks::OfProcess().Give(memory);
    return;
  }
  std::free(memory);
}

void operator delete(void* memory) noexcept {
  operator delete(memory, malloc_usable_size(memory));
}
#endif
