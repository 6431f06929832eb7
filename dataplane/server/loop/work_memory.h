// WorkMemory: bounds the scratch memory of the jobs that run on the side threads of all loops at the same time.
// Thread: any. Units: bytes. Always: a small job never waits, and a job that exceeds the bound runs as the only large
// one.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>

#include "dataplane/filter/step.h"

namespace aurora::loop {

class WorkMemory {
 public:
  static constexpr uint64_t kSmallBytes = uint64_t{16} << 20;

  explicit WorkMemory(uint64_t total) : total_(total) {}

  // Waits for room and runs the job, unless it is cancelled before.
  void Run(steps::Job& job);

 private:
  const uint64_t total_;
  std::mutex mu_;
  std::condition_variable freed_;
  uint64_t used_ = 0;  // guarded by mu_
};

}  // namespace aurora::loop
