// LogWatch: tells from the modification times of traffic.db and its journal whether the data plane writes, which costs
// far less than opening the file. Thread: any. Errors: a missing file has a time of its own.
// Always: the result is never longer than the time since the last write, so a caller may skip work but not lose any.
#pragma once

#include <chrono>
#include <filesystem>
#include <mutex>
#include <string>
#include <utility>

#include "shared/base/time.h"

namespace aurora::traffic {

class LogWatch {
 public:
  explicit LogWatch(std::string traffic_path) : path_(std::move(traffic_path)) {}

  // Returns the time since a call has last found the file changed.
  Duration QuietFor() {
    std::error_code missing;
    const Times times(std::filesystem::last_write_time(path_, missing),
                      std::filesystem::last_write_time(path_ + "-wal", missing));

    const std::lock_guard lock(mutex_);
    const Clock::time_point now = Clock::now();
    if (std::exchange(times_, times) != times) {
      changed_at_ = now;
    }
    return Duration::Micros((now - changed_at_) / std::chrono::microseconds(1));
  }

 private:
  using Clock = std::chrono::steady_clock;
  using Times = std::pair<std::filesystem::file_time_type, std::filesystem::file_time_type>;

  const std::string path_;
  std::mutex mutex_;
  Times times_;                                  // guarded by mutex_
  Clock::time_point changed_at_ = Clock::now();  // guarded by mutex_
};

}  // namespace aurora::traffic
