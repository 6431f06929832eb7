#include "dataplane/server/loop/large_blocks.h"

#include <algorithm>
#include <bit>
#include <cstdlib>
#include <memory>
#include <type_traits>

#include <malloc.h>
#include <sys/mman.h>

namespace aurora::loop {
namespace {

// A conversation grows with each turn, and should still fit the block of the previous one. Unused pages cost nothing.
size_t RoundedUp(size_t bytes) {
  const size_t step = std::bit_floor(bytes) / 8;
  return std::max(bytes, (bytes + step - 1) & ~(step - 1));
}

// A page fault for each 4 KiB of a new mapping costs more than clearing it. A kernel without huge pages ignores this.
void PreferHugePages(void* block, size_t bytes) {
  constexpr size_t kHugeBytes = size_t{2} << 20;
  if (bytes >= 2 * kHugeBytes && std::align(kHugeBytes, kHugeBytes, block, bytes) != nullptr) {
    (void)madvise(block, bytes - bytes % kHugeBytes, MADV_HUGEPAGE);
  }
}

}  // namespace

LargeBlocks& LargeBlocks::OfProcess() {
  static_assert(std::is_trivially_destructible_v<LargeBlocks>);
  static constinit LargeBlocks blocks;
  return blocks;
}

void LargeBlocks::SetLimit(size_t bytes) {
  const std::lock_guard lock(mu_);
  limit_ = bytes;
}

void* LargeBlocks::Take(size_t bytes) {
  if (void* const kept = TakeKept(bytes)) {
    return kept;
  }

  void* const block = std::malloc(RoundedUp(bytes));
  if (block != nullptr) {
    PreferHugePages(block, bytes);
  }
  return block;
}

// The budget of bodies counts the bytes that were asked for, so a block may not be much larger.
void* LargeBlocks::TakeKept(size_t bytes) {
  const std::lock_guard lock(mu_);
  for (size_t index = count_; index-- > 0;) {  // The newest block may still be in the processor's cache.
    if (kept_[index].bytes >= bytes && kept_[index].bytes - bytes <= bytes / 4) {
      return Remove(index);
    }
  }
  return nullptr;
}

// Unmapping takes long, so nothing is freed under the lock.
void LargeBlocks::Give(void* block) {
  const size_t bytes = malloc_usable_size(block);
  while (true) {
    std::unique_lock lock(mu_);
    if (HasRoomFor(bytes)) {
      kept_[count_++] = {block, bytes};
      kept_bytes_ += bytes;
      return;
    }

    const bool can_fit = bytes <= limit_;
    void* const unwanted = can_fit ? Remove(0) : block;
    lock.unlock();
    std::free(unwanted);
    if (!can_fit) {
      return;
    }
  }
}

void LargeBlocks::Age() {
  std::array<void*, kBlocksMax> old = {};
  {
    const std::lock_guard lock(mu_);
    for (size_t index = count_; index-- > 0;) {
      old[index] = ++kept_[index].age >= kAgeMax ? Remove(index) : nullptr;
    }
  }
  for (void* const block : old) {
    std::free(block);
  }
}

size_t LargeBlocks::kept_bytes() const {
  const std::lock_guard lock(mu_);
  return kept_bytes_;
}

void* LargeBlocks::Remove(size_t index) {
  const Block block = kept_[index];
  std::shift_left(kept_.begin() + index, kept_.begin() + count_, 1);
  --count_;
  kept_bytes_ -= block.bytes;
  return block.memory;
}

}  // namespace aurora::loop
