// LargeBlocks: keeps freed blocks of a megabyte or more for the next large body. malloc would return them to the
// kernel, which clears each page again, and that costs more than relaying its bytes.
// Source: docs/internals/adr/0023-bodies-in-flight.md. Thread: any. Errors: Take returns null if there is no memory.
// Bounds: kBlocksMax blocks, with at most the limit of bytes together. Until SetLimit it keeps none.
// Always: every block comes from malloc, so its user may also pass it to free.
#pragma once

#include <array>
#include <cstddef>
#include <mutex>

namespace aurora::loop {

class LargeBlocks {
 public:
  static constexpr size_t kBytesMin = size_t{1} << 20;
  static constexpr size_t kBlocksMax = 32;
  static constexpr int kAgeMax = 5;

  // The blocks of operator new. They exist before and after all other objects.
  static LargeBlocks& OfProcess();

  void SetLimit(size_t bytes);
  void* Take(size_t bytes);
  void Give(void* block);
  // Call it once a second. It frees the blocks that nobody has taken for kAgeMax calls.
  void Age();
  size_t kept_bytes() const;

 private:
  struct Block {
    void* memory = nullptr;
    size_t bytes = 0;
    int age = 0;
  };

  void* TakeKept(size_t bytes);
  // These require mu_. Remove returns the block's memory.
  void* Remove(size_t index);
  bool HasRoomFor(size_t bytes) const { return count_ < kBlocksMax && kept_bytes_ + bytes <= limit_; }

  mutable std::mutex mu_;
  size_t limit_ = 0;
  size_t kept_bytes_ = 0;
  size_t count_ = 0;
  std::array<Block, kBlocksMax> kept_ = {};  // The oldest one is first.
};

}  // namespace aurora::loop
