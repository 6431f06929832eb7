#include "dataplane/main/body_wiring.h"

#include <algorithm>

#include <malloc.h>

#include "dataplane/server/loop/large_blocks.h"
#include "shared/process/memory_limit.h"

namespace aurora::server {

// By default bodies, TLS sessions and write queues get half of the memory limit and the side threads a quarter. The
// rest is for the state of requests, the policy and the kernel's socket buffers.
BodyWiring::BodyWiring(const config::Server& server) {
  const int64_t configured = server.limits.body_memory_bytes;
  const int64_t bytes = configured > 0 ? configured : static_cast<int64_t>(process::MemoryLimit() / 2);
  budget_ = std::make_shared<memory::BodyBudget>(bytes);
  work_memory_ = std::make_shared<loop::WorkMemory>(static_cast<uint64_t>(bytes / 2));

  constexpr int64_t kKeptBytesMax = 256 << 20;
  loop::LargeBlocks::OfProcess().SetLimit(static_cast<size_t>(std::min(bytes / 16, kKeptBytesMax)));
#ifdef M_MMAP_THRESHOLD
  // Otherwise glibc raises both thresholds after the first large body, and every thread keeps up to 64 MiB that is
  // free.
  constexpr int kMappedBytesMin = 4 << 20;
  // NOLINTBEGIN(concurrency-mt-unsafe): mallopt takes the allocator's lock once that is initialized
  mallopt(M_MMAP_THRESHOLD, kMappedBytesMin);
  mallopt(M_TRIM_THRESHOLD, 2 * kMappedBytesMin);
  // NOLINTEND(concurrency-mt-unsafe)
#endif
}

void BodyWiring::Wire(Worker::Options& worker) const {
  worker.server.bodies = budget_;
  worker.server.work_memory = work_memory_;
  worker.server.exchange.offloads = true;
}

}  // namespace aurora::server
