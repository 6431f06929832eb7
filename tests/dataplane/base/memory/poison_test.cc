// These tests exist only in a build with AddressSanitizer.
#include "dataplane/base/memory/poison.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/memory/buffer_pool.h"
#include "tests/support/test.h"

#ifdef AURORA_ADDRESS_SANITIZER

namespace aurora::memory {
namespace {

size_t PoisonedBytes(const char* bytes, size_t size) {
  return static_cast<size_t>(std::count_if(bytes, bytes + size, [](const char& byte) { return IsPoisoned(&byte); }));
}

TEST_CASE("an arena exposes an allocation and its padding, and nothing behind them") {
  Arena arena;
  for (const size_t size : {1U, 7U, 64U, 1001U}) {
    const char* bytes = arena.Allocate(size);
    CHECK(PoisonedBytes(bytes, size + kPaddingBytes) == 0);
    CHECK(PoisonedBytes(bytes + size + kPaddingBytes, 100) == 100);
  }
}

TEST_CASE("the end that an allocation gives back is poisoned, except for the padding") {
  Arena arena;
  const char* bytes = arena.Allocate(1000);
  arena.ShrinkTo(bytes + 13);
  CHECK(PoisonedBytes(bytes, 13 + kPaddingBytes) == 0);
  CHECK(PoisonedBytes(bytes + 13 + kPaddingBytes, 987) == 987);
}

TEST_CASE("a view of an arena stays poisoned while the next step allocates") {
  Arena arena(4096);
  for (int step = 0; step < 200; ++step) {
    const std::string_view stale = arena.Copy(std::string(101, 'a'));
    arena.Reset();
    const std::string_view fresh = arena.Copy(std::string(101, 'b'));
    REQUIRE(PoisonedBytes(stale.data(), stale.size()) == stale.size());
    REQUIRE(PoisonedBytes(fresh.data(), fresh.size() + kPaddingBytes) == 0);
    arena.Reset();
  }
}

TEST_CASE("every step has the whole capacity of a poisoned arena") {
  Arena arena(4096);
  for (size_t first = 0; first <= 4096; first += 61) {
    const char* bytes = arena.Allocate(first);
    REQUIRE(arena.Continues(bytes + first, 4096 - first));
    arena.Allocate(4096 - first);
    REQUIRE(PoisonedBytes(bytes, 4096 + kPaddingBytes) == 0);
    arena.ShrinkTo(bytes + first);
    arena.Reset();
  }
}

TEST_CASE("a released buffer is poisoned until it is used again, with its padding") {
  BufferPool pool;
  for (const size_t capacity : BufferPool::kClasses) {
    BodyBuffer buffer;
    buffer.Reserve(pool, capacity);
    const char* bytes = buffer.Room().data();
    buffer.Release();
    CHECK(PoisonedBytes(bytes, capacity + kPaddingBytes) == capacity + kPaddingBytes);
    buffer.Reserve(pool, capacity);
    REQUIRE(buffer.Room().data() == bytes);
    CHECK(PoisonedBytes(bytes, capacity + kPaddingBytes) == 0);
  }
}

TEST_CASE("a view of a buffer is poisoned when the buffer grows") {
  BufferPool pool;
  BodyBuffer buffer;
  buffer.Append(pool, "short");
  const std::string_view stale = buffer.view();
  buffer.Append(pool, std::string(5000, 'x'));
  CHECK(PoisonedBytes(stale.data(), stale.size()) == stale.size());
}

TEST_CASE("the buffer that was released last is used last") {
  BufferPool pool;
  BodyBuffer older;
  BodyBuffer newer;
  older.Append(pool, "older");
  newer.Append(pool, "newer");
  const std::string_view stale = newer.view();
  older.Release();
  newer.Release();
  older.Append(pool, "again");
  CHECK(PoisonedBytes(stale.data(), stale.size()) == stale.size());
}

}  // namespace
}  // namespace aurora::memory

#endif
