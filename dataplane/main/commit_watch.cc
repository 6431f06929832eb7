#include "dataplane/main/commit_watch.h"

#include <utility>

namespace aurora::server {

CommitWatch::CommitWatch(const rolepage::DataPage& page, std::function<void()> on_commit)
    : page_(page), on_commit_(std::move(on_commit)), thread_([this] { Run(); }) {}

CommitWatch::~CommitWatch() {
  stop_ = true;
  // The thread may be on its way into its sleep, where one call would not reach it.
  while (!ended_) {
    page_.WakeWaiters();
    std::this_thread::yield();
  }
  thread_.join();
}

void CommitWatch::Run() {
  uint32_t seen = 0;  // an earlier commit shows that the control plane announces them
  while (!stop_) {
    page_.WaitForCommit(seen, Duration::Seconds(3600));
    const uint32_t now = page_.commits();
    if (std::exchange(seen, now) != now && !stop_) {
      on_commit_();
    }
  }
  ended_ = true;
}

}  // namespace aurora::server
