#include "shared/uv/side_thread.h"

#include <utility>

#include <sched.h>
#include <unistd.h>

namespace aurora::uv {

SideThread::SideThread(Loop& loop, size_t threads) : mailbox_(loop, SIZE_MAX), thread_count_(threads) {
  mailbox_.Unref();
}

SideThread::~SideThread() {
  {
    const std::lock_guard lock(mu_);
    over_ = true;
  }
  wake_.notify_all();
  for (std::thread& thread : threads_) {
    thread.join();
  }
}

uint64_t SideThread::Run(Job job, Job done, uint32_t owner) {
  const uint64_t id = next_id_++;
  pending_.emplace(id, Pending{owner, std::move(done)});
  {
    const std::lock_guard lock(mu_);
    const auto [jobs, is_new] = waiting_.try_emplace(owner);
    jobs->second.emplace(id, std::move(job));
    if (is_new) {
      turns_.push_back(owner);
    }
  }
  wake_.notify_one();
  while (threads_.size() < thread_count_) {
    threads_.emplace_back([this] { Work(); });
  }
  return id;
}

void SideThread::Cancel(uint64_t id, Job ended) {
  const auto found = pending_.find(id);
  if (found == pending_.end()) {
    return;
  }
  found->second.done = std::move(ended);
  std::map<uint64_t, Job>::node_type dropped;  // destroyed outside the lock
  {
    const std::lock_guard lock(mu_);
    if (const auto jobs = waiting_.find(found->second.owner); jobs != waiting_.end()) {
      dropped = jobs->second.extract(id);
    }
  }
  if (!dropped.empty()) {
    dropped = {};
    Done(id);
  }
}

void SideThread::Done(uint64_t id) {
  if (auto entry = pending_.extract(id); !entry.empty() && entry.mapped().done != nullptr) {
    entry.mapped().done();
  }
}

void SideThread::Work() {
  // Loops go first on a shared core. On Linux this concerns only the calling thread.
  constexpr int kNicer = 5;
  [[maybe_unused]] const int niceness = ::nice(kNicer);
  const sched_param none{};
  (void)::sched_setscheduler(0, SCHED_BATCH, &none);  // so that a new job does not interrupt the loop that posts it
  std::unique_lock lock(mu_);
  while (true) {
    wake_.wait(lock, [this] { return over_ || !turns_.empty(); });
    if (over_) {
      return;
    }
    const auto jobs = waiting_.find(turns_.front());
    turns_.pop_front();
    if (!jobs->second.empty()) {
      auto next = jobs->second.extract(jobs->second.begin());
      lock.unlock();
      next.mapped()();
      next.mapped() = nullptr;
      (void)mailbox_.Post([this, id = next.key()] { Done(id); });  // never full
      lock.lock();
    }
    if (jobs->second.empty()) {
      waiting_.erase(jobs);
    } else {
      turns_.push_back(jobs->first);
    }
  }
}

}  // namespace aurora::uv
