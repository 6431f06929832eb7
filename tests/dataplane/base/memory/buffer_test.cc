#include <cstring>
#include <string>

#include "dataplane/base/memory/buffer_pool.h"
#include "dataplane/base/memory/pieces.h"
#include "tests/support/test.h"

namespace aurora::memory {
namespace {

TEST_CASE("bytes written to a buffer's room and then appended stay where they are") {
  BufferPool pool;
  BodyBuffer buffer;
  CHECK(buffer.Room().empty());
  buffer.Reserve(pool, 3000);
  buffer.Append(pool, "head ");
  const std::span<char> room = buffer.Room();
  REQUIRE(room.size() == 4096 - 5);
  std::memcpy(room.data(), "body", 4);
  buffer.Append(pool, {room.data(), 4});
  CHECK(buffer.view() == "head body");
  CHECK(buffer.view().data() + 5 == room.data());
  // The same bytes from other memory are copied. If they do not fit, the buffer grows.
  buffer.Append(pool, std::string(5000, 'x'));
  CHECK(buffer.size() == 5009);
  CHECK(buffer.view().substr(0, 10) == "head bodyx");
}

TEST_CASE("the events of a step that overflows its arena still join, so they are not copied again") {
  Arena arena(1000);
  Pieces pieces;
  std::string all;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    for (int i = 0; i < 4; ++i) {
      const std::string event(100, letter);
      AddJoining(pieces, arena, arena.Copy(event));
      all += event;
    }
  }

  REQUIRE(pieces.count() == 11);
  std::string sent;
  for (size_t i = 0; i < pieces.count(); ++i) {
    CHECK(pieces[i].size() <= 1000);
    sent += pieces[i];
  }
  CHECK(sent == all);
}

TEST_CASE("the copies of many separate pieces grow little faster than the pieces") {
  constexpr size_t kEvents = 5000;
  Arena arena(size_t{64} << 20);
  Pieces pieces;
  std::string all;
  for (size_t i = 0; i < kEvents; ++i) {
    const std::string event = std::string(100, ' ') + std::to_string(i);
    arena.Allocate(1);
    AddJoining(pieces, arena, arena.Copy(event));
    all += event;
  }

  std::string sent;
  for (size_t i = 0; i < pieces.count(); ++i) {
    sent += pieces[i];
  }
  CHECK(sent == all);
  CHECK(pieces.bytes() == all.size());
  CHECK(arena.used() < 10 * all.size());
}

TEST_CASE("a short request holds a kibibyte, and what is given back is used again") {
  BufferPool pool;
  BodyBuffer a;
  a.Reserve(pool, 700);
  CHECK(pool.bytes_in_use() == 1024);
  const char* first = a.Room().data();
  a.Release();
  CHECK(pool.bytes_in_use() == 0);
  BodyBuffer b;
  b.Reserve(pool, 1024);
  CHECK(b.Room().data() == first);
}

}  // namespace
}  // namespace aurora::memory
