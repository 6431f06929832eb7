// Each buffer of several megabytes is a new mapping, and a page fault for each 4 KiB of it costs more than relaying
// its bytes. Source: madvise(2). Thread: any. Errors: none; a kernel without huge pages ignores the advice.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

#include <sys/mman.h>

namespace aurora::loop {

inline void PreferHugePages(std::span<char> buffer) {
  constexpr size_t kHugeBytes = size_t{2} << 20;
  void* begin = buffer.data();
  size_t size = buffer.size();
  if (size >= 2 * kHugeBytes && std::align(kHugeBytes, kHugeBytes, begin, size) != nullptr) {
    (void)madvise(begin, size - size % kHugeBytes, MADV_HUGEPAGE);
  }
}

}  // namespace aurora::loop
