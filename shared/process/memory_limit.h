// The memory that this process may use. Source: the kernel's documentation of cgroup v1 and v2. Thread: any.
// Errors: none; a file that cannot be read sets no limit.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace aurora::process {

// The lowest limit of the process's cgroup and of those above it, in bytes. `root` is put before "/proc" and "/sys".
std::optional<uint64_t> CgroupMemoryLimit(const std::string& root = "");

// That limit, or the machine's memory if it is lower.
uint64_t MemoryLimit();

}  // namespace aurora::process
