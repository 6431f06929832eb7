#include "dataplane/server/loop/work_memory.h"

namespace aurora::loop {

void WorkMemory::Run(steps::Job& job) {
  const uint64_t bytes = job.work_bytes();
  if (bytes <= kSmallBytes) {
    job.Run();
    return;
  }
  std::unique_lock lock(mu_);
  freed_.wait(lock, [&] { return used_ == 0 || used_ + bytes <= total_ || job.cancelled(); });
  if (job.cancelled()) {
    return;
  }
  used_ += bytes;
  lock.unlock();
  job.Run();
  lock.lock();
  used_ -= bytes;
  freed_.notify_all();
}

}  // namespace aurora::loop
