#include "dataplane/snapshot/builder/job_thread.h"

#include <algorithm>
#include <array>
#include <utility>

#include "shared/base/status.h"

namespace aurora::snapshot {
namespace {

constexpr std::array kRetryAfter = {std::chrono::seconds(5), std::chrono::seconds(30), std::chrono::seconds(60)};

}  // namespace

JobThread::JobThread(JobThreadOptions options) : options_(std::move(options)), thread_([this] { Run(); }) {}

JobThread::~JobThread() {
  {
    const std::lock_guard lock(mu_);
    stop_ = true;
  }
  wake_.notify_all();
  thread_.join();
}

void JobThread::SetCatalog(std::shared_ptr<const model::Catalog> catalog) {
  {
    const std::lock_guard lock(mu_);
    if (catalog == catalog_) {
      return;
    }
    catalog_ = std::move(catalog);
    catalog_new_ = true;
  }
  wake_.notify_all();
}

bool JobThread::first_round_done() const {
  const std::lock_guard lock(mu_);
  return first_round_done_ || Clock::now() - started_ > std::chrono::microseconds(options_.first_round_max.micros());
}

std::vector<JobReport> JobThread::reports() const {
  const std::lock_guard lock(mu_);
  std::vector<JobReport> out;
  out.reserve(entries_.size());
  for (const auto& [name, entry] : entries_) {
    out.push_back({name, entry.job.provider, entry.error});
  }
  return out;
}

void JobThread::Run() {
  Lock lock(mu_);
  const auto called = [this] { return stop_ || catalog_new_; };
  while (!stop_) {
    if (catalog_new_) {
      Plan(lock);
      continue;
    }
    if (catalog_ != nullptr && Tell(lock)) {
      continue;
    }
    const Clock::time_point look_again = AdvanceOutdated();
    const auto next = std::min_element(entries_.begin(), entries_.end(),
                                       [](const auto& a, const auto& b) { return a.second.due < b.second.due; });
    if (next == entries_.end()) {
      wake_.wait(lock, called);
    } else if (const Clock::time_point due = next->second.due; due > Clock::now()) {
      wake_.wait_until(lock, std::min(due, look_again), called);
    } else {
      RunJob(next->first, lock);
    }
  }
}

// It polls, because a request takes no lock. A job that fails keeps its own pauses.
JobThread::Clock::time_point JobThread::AdvanceOutdated() {
  const Clock::time_point now = Clock::now();
  Clock::time_point again = Clock::time_point::max();
  for (auto& [name, entry] : entries_) {
    if (entry.job.outdated == nullptr) {
      continue;
    }
    again = now + std::chrono::milliseconds(200);
    if (entry.failures == 0 && now >= entry.early_from && entry.job.outdated->exchange(false)) {
      entry.due = now;
      entry.early_from = now + std::chrono::seconds(2);
    }
  }
  return again;
}

void JobThread::Plan(Lock& lock) {
  catalog_new_ = false;
  const std::shared_ptr<const model::Catalog> catalog = catalog_;
  lock.unlock();
  Jobs jobs = options_.plan(catalog);
  lock.lock();
  std::map<std::string, Entry> entries;
  for (auto& [name, job] : jobs) {
    Entry entry;
    entry.due = Clock::now();
    if (const auto old = entries_.find(name); old != entries_.end()) {
      if (old->second.job.stamp == job.stamp) {
        entry = std::move(old->second);
      } else {
        entry.error = std::move(old->second.error);  // it stays until the provider has answered
      }
    }
    entry.job = std::move(job);
    entries.emplace(name, std::move(entry));
  }
  entries_ = std::move(entries);
  NoteRound();
}

void JobThread::RunJob(const std::string& name, Lock& lock) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the entry of `name` may go while the job runs
  const std::string running = name;
  const Job job = entries_.at(name).job;
  lock.unlock();
  const absl::StatusOr<Duration> pause = job.run();
  lock.lock();
  const auto at = entries_.find(running);
  if (at == entries_.end() || at->second.job.stamp != job.stamp) {
    return;
  }
  Entry& entry = at->second;
  entry.tried = true;
  if (pause.ok()) {
    entry.failures = 0;
    entry.error.clear();
    entry.due = Clock::now() + std::chrono::microseconds(pause->micros());
  } else {
    entry.error = Std(pause.status().message());
    entry.due = Clock::now() + kRetryAfter[std::min(entry.failures, kRetryAfter.size() - 1)];
    ++entry.failures;
  }
  NoteRound();
}

bool JobThread::Tell(Lock& lock) {
  std::vector<JobReport> failing;
  std::vector<JobReport> changed;
  for (const auto& [name, entry] : entries_) {
    const JobReport report{name, entry.job.provider, entry.error};
    const bool failed =
        std::any_of(told_.begin(), told_.end(), [&report](const JobReport& told) { return told.name == report.name; });
    if (failed == report.error.empty()) {
      changed.push_back(report);
    }
    if (!report.error.empty()) {
      failing.push_back(report);
    }
  }
  if (told_once_ && failing == told_) {
    return false;
  }
  told_once_ = true;
  told_ = std::move(failing);
  lock.unlock();
  if (options_.on_change) {
    std::for_each(changed.begin(), changed.end(), options_.on_change);
  }
  if (options_.on_failing) {
    options_.on_failing(told_);
  }
  lock.lock();
  return true;
}

void JobThread::NoteRound() {
  first_round_done_ = first_round_done_ || std::all_of(entries_.begin(), entries_.end(), [](const auto& e) {
                        return e.second.tried && (e.second.job.in_force || !e.second.error.empty());
                      });
}

}  // namespace aurora::snapshot
