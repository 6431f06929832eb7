// How the control plane gets its directories, locks and ports. Thread: the main thread, before its loop runs.
#pragma once

#include <chrono>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>

#include "controlplane/main/node.h"
#include "shared/base/status.h"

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

}  // namespace aurora::node
