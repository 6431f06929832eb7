// How the control plane gets its directories, locks, ports, epoch and clock. Thread: the main thread, before its loop
// runs; UnixMs on any.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>

#include "controlplane/cluster/node_db/cluster_switch.h"
#include "controlplane/main/node.h"
#include "shared/base/status.h"
#include "shared/crypto/random.h"
#include "shared/rolepage/lock_file.h"

namespace aurora::node {

// Retries while the previous process still releases its lock or port. Any other error is final.
template <class F>
auto TakeOver(const F& attempt) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::microseconds(kTakeOver.micros());
  while (true) {
    auto result = attempt();
    const bool held = absl::IsUnavailable(result.status()) || absl::IsAlreadyExists(result.status());
    if (!held || std::chrono::steady_clock::now() >= until) {
      return result;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

inline absl::Status MakeDirectory(std::string_view setting, const std::string& path) {
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) {
    return absl::OkStatus();
  }
  // The process's umask gives the directory mode 0700.
  if (!std::filesystem::create_directories(path, error) && error) {
    return InvalidArgument(std::string(setting) + " = " + path + ": cannot be created: " + error.message());
  }
  return absl::OkStatus();
}

// Creates the directories, locks the state directory, and completes a switch to another cluster that has begun in it.
inline absl::StatusOr<rolepage::LockFile> TakeDirectories(const config::Storage& storage) {
  AURORA_RETURN_IF_ERROR(MakeDirectory("storage.state_dir", storage.state_dir));
  AURORA_RETURN_IF_ERROR(MakeDirectory("storage.runtime_dir", storage.runtime_dir));
  auto lock = TakeOver([&] { return rolepage::LockFile::Acquire(storage.state_dir + "/controlplane.lock"); });
  AURORA_RETURN_IF_ERROR(WithContext("another control plane uses this state directory", lock.status()));

  AURORA_RETURN_IF_ERROR(identity::CompleteSwitch(storage.state_dir, identity::kDataPlaneStopsWithin));
  return lock;
}

// Not 0, and within the range of SQLite's integers.
inline uint64_t RandomEpoch() {
  uint64_t epoch = 0;
  while (epoch == 0) {
    epoch = crypto::RandomU64() >> 1;
  }
  return epoch;
}

inline int64_t UnixMs() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

}  // namespace aurora::node
