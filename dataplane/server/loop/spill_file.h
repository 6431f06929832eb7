// SpillFile: memory for large request bodies that belongs to files without a name, so that the kernel can write it out.
// A loop uses it once it holds many bodies.
// Thread: one loop. Errors: no memory if the disk has no room; the caller then uses ordinary memory.
// Always: the file's blocks are reserved before its memory is used, and nothing is left after the process.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "dataplane/base/memory/buffer_pool.h"

namespace aurora::loop {

class SpillFile final : public memory::Spill {
 public:
  explicit SpillFile(std::string directory) : directory_(std::move(directory)) {}
  char* Take(size_t bytes) override;
  void Give(char* memory, size_t bytes) override;

 private:
  const std::string directory_;
};

}  // namespace aurora::loop
