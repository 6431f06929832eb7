#include "shared/process/memory_limit.h"

#include <filesystem>
#include <fstream>
#include <map>

#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::process {
namespace {

uint64_t LimitWith(const std::map<std::string, std::string>& files) {
  const aurora::testing::TempDir dir;
  for (const auto& [path, text] : files) {
    std::filesystem::create_directories(std::filesystem::path(dir.Path(path)).parent_path());
    std::ofstream(dir.Path(path)) << text;
  }
  return CgroupMemoryLimit(dir.Path(".")).value_or(0);
}

TEST_CASE("the memory limit is the lowest one on the way to the root, in both versions of cgroups") {
  CHECK(LimitWith({}) == 0);
  CHECK(LimitWith({{"proc/self/cgroup", "0::/\n"}, {"sys/fs/cgroup/memory.max", "max\n"}}) == 0);
  CHECK(LimitWith({{"proc/self/cgroup", "0::/\n"}, {"sys/fs/cgroup/memory.max", "1073741824\n"}}) == 1073741824);
  CHECK(LimitWith({{"proc/self/cgroup", "0::/a/b/c\n"},
                   {"sys/fs/cgroup/a/memory.max", "2000\n"},
                   {"sys/fs/cgroup/a/b/memory.max", "3000\n"},
                   {"sys/fs/cgroup/a/b/c/memory.max", "max\n"}}) == 2000);
  // Docker shows the host's path, and mounts the container's group.
  CHECK(LimitWith({{"proc/self/cgroup", "5:cpu:/x\n4:blkio,memory:/docker/1\n0::/\n"},
                   {"sys/fs/cgroup/memory/memory.limit_in_bytes", "4000\n"}}) == 4000);
  CHECK(MemoryLimit() > 0);
}

}  // namespace
}  // namespace aurora::process
