// CommitWatch: tells the data plane at once that the control plane has committed policy, so that a new key works when
// its creation is answered. Polling stays, for pages that are absent.
// Thread: starts its own; `on_commit` runs there. Bounds: asleep between commits but for one look a second.
#pragma once

#include <atomic>
#include <functional>
#include <thread>

#include "shared/rolepage/data_page.h"

namespace aurora::server {

class CommitWatch {
 public:
  CommitWatch(const rolepage::DataPage& page, std::function<void()> on_commit);
  ~CommitWatch();
  CommitWatch(const CommitWatch&) = delete;
  CommitWatch& operator=(const CommitWatch&) = delete;

 private:
  void Run();

  const rolepage::DataPage& page_;
  const std::function<void()> on_commit_;
  std::atomic<bool> stop_{false};
  std::atomic<bool> ended_{false};
  std::thread thread_;
};

}  // namespace aurora::server
