#include "shared/process/memory_limit.h"

#include <algorithm>
#include <fstream>

#include <unistd.h>

namespace aurora::process {
namespace {

// A container sees its own cgroup at the mount point, whatever path /proc names, so the walk ends there.
void LowerToLimits(const std::string& mount, std::string path, const std::string& file,
                   std::optional<uint64_t>& lowest) {
  while (true) {
    uint64_t bytes = 0;
    if (std::ifstream in(std::string(mount).append(path).append(file)); in >> bytes) {  // "max" is no number
      lowest = std::min(lowest.value_or(bytes), bytes);
    }
    const size_t slash = path.rfind('/');
    if (slash == std::string::npos) {
      return;
    }
    path.resize(slash);
  }
}

}  // namespace

std::optional<uint64_t> CgroupMemoryLimit(const std::string& root) {
  std::optional<uint64_t> lowest;
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {  // "0::/a/b" in version 2, "4:cpu,memory:/a/b" in version 1
    const size_t first = line.find(':');
    const size_t second = line.find(':', first + 1);
    if (second == std::string::npos) {
      continue;
    }
    const std::string controllers = "," + line.substr(first + 1, second - first - 1) + ",";
    if (controllers == ",,") {
      LowerToLimits(root + "/sys/fs/cgroup", line.substr(second + 1), "/memory.max", lowest);
    } else if (controllers.find(",memory,") != std::string::npos) {
      LowerToLimits(root + "/sys/fs/cgroup/memory", line.substr(second + 1), "/memory.limit_in_bytes", lowest);
    }
  }
  return lowest;
}

uint64_t MemoryLimit() {
  const auto machine = static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  return std::min(CgroupMemoryLimit().value_or(machine), machine);
}

}  // namespace aurora::process
