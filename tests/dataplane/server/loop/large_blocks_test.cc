// Which freed blocks are kept, and for whom.
#include "dataplane/server/loop/large_blocks.h"

#include <cstdlib>
#include <thread>
#include <vector>

#include "tests/support/test.h"

namespace aurora::loop {
namespace {

constexpr size_t kMebibyte = LargeBlocks::kBytesMin;

void AgeUntilFreed(LargeBlocks& blocks) {
  for (int i = 0; i < LargeBlocks::kAgeMax; ++i) {
    blocks.Age();
  }
}

}  // namespace

TEST_CASE("a freed block serves the next body that is about as large") {
  LargeBlocks blocks;
  blocks.SetLimit(64 * kMebibyte);
  void* const first = blocks.Take(8 * kMebibyte + 100);
  blocks.Give(first);

  void* const smaller = blocks.Take(4 * kMebibyte);
  void* const larger = blocks.Take(10 * kMebibyte);
  void* const next_turn = blocks.Take(8 * kMebibyte + 5000);
  CHECK(next_turn == first);
  CHECK(blocks.kept_bytes() == 0);
  for (void* const block : {smaller, larger, next_turn}) {
    std::free(block);
  }
}

TEST_CASE("the kept blocks stay below the limit, and the oldest one goes first") {
  LargeBlocks blocks;
  blocks.Give(blocks.Take(kMebibyte));
  CHECK(blocks.kept_bytes() == 0);

  blocks.SetLimit(8 * kMebibyte);
  blocks.Give(blocks.Take(5 * kMebibyte));
  blocks.Give(blocks.Take(kMebibyte));
  blocks.Give(blocks.Take(3 * kMebibyte));
  CHECK(blocks.kept_bytes() / kMebibyte == 4);
  blocks.Give(blocks.Take(9 * kMebibyte));
  CHECK(blocks.kept_bytes() / kMebibyte == 4);
  AgeUntilFreed(blocks);
}

TEST_CASE("a block that nobody takes is freed, and one in use stays") {
  LargeBlocks blocks;
  blocks.SetLimit(64 * kMebibyte);
  blocks.Give(blocks.Take(8 * kMebibyte));
  for (int i = 0; i < LargeBlocks::kAgeMax; ++i) {
    CHECK(blocks.kept_bytes() >= 8 * kMebibyte);
    blocks.Give(blocks.Take(2 * kMebibyte));
    blocks.Age();
  }
  CHECK(blocks.kept_bytes() / kMebibyte == 2);

  AgeUntilFreed(blocks);
  CHECK(blocks.kept_bytes() == 0);
}

TEST_CASE("no two threads get the same block, and only so many blocks are kept") {
  LargeBlocks blocks;
  blocks.SetLimit(1024 * kMebibyte);
  std::vector<int> spoiled(4);
  const auto work = [&blocks, &spoiled](size_t number) {
    for (int round = 0; round < 50; ++round) {
      std::vector<char*> held(LargeBlocks::kBlocksMax + 1);
      for (char*& block : held) {
        block = static_cast<char*>(blocks.Take(kMebibyte));
        block[kMebibyte - 1] = static_cast<char>(number);
      }
      for (char* const block : held) {
        spoiled[number] += block[kMebibyte - 1] == static_cast<char>(number) ? 0 : 1;
        blocks.Give(block);
      }
    }
  };
  {
    std::vector<std::jthread> threads;
    for (size_t number = 0; number < spoiled.size(); ++number) {
      threads.emplace_back(work, number);
    }
  }

  CHECK(spoiled == std::vector<int>(4));
  CHECK(blocks.kept_bytes() / kMebibyte == LargeBlocks::kBlocksMax);
  AgeUntilFreed(blocks);
}

}  // namespace aurora::loop
