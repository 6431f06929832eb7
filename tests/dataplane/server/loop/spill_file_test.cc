#include "dataplane/server/loop/spill_file.h"

#include <string>

#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::loop {
namespace {

TEST_CASE("large bodies beyond the loop's budget lie in a file without a name, and small ones in memory") {
  const aurora::testing::TempDir dir;
  SpillFile file(dir.Path("."));
  memory::BufferPool pool;
  pool.SpillAbove(3u << 20, &file);
  const std::string large(2u << 20, 'x');
  memory::BodyBuffer first;
  memory::BodyBuffer second;
  memory::BodyBuffer small;
  first.Append(pool, large);
  const size_t in_memory = pool.bytes_in_use();
  CHECK(in_memory == large.size());
  second.Append(pool, large);
  second.Append(pool, large);  // it grows, and moves into another file
  CHECK(second.view() == large + large);
  CHECK(pool.bytes_in_use() == in_memory);
  small.Append(pool, "small");
  CHECK(pool.bytes_in_use() == in_memory + 1024);
  second.Release();
  small.Release();
  CHECK(pool.bytes_in_use() == in_memory);
}

TEST_CASE("without room on the disk large bodies stay in memory") {
  SpillFile file("/nowhere");
  memory::BufferPool pool;
  pool.SpillAbove(0, &file);
  memory::BodyBuffer body;
  body.Append(pool, std::string(1u << 20, 'x'));
  CHECK(body.size() == 1u << 20);
  CHECK(pool.bytes_in_use() == 1u << 20);
}

}  // namespace
}  // namespace aurora::loop
