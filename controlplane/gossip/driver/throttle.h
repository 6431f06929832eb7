// Throttle: how long the kernel stopped this process because its CPU quota was used up. Source: cpu.stat of Linux
// cgroup v2 (throttled_usec) and v1 (throttled_time, nanoseconds).
// Thread: owner's. Each call reads one small file. Errors: without that file the time is always zero.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "shared/base/time.h"

namespace aurora::gossip {

class Throttle {
 public:
  Throttle();                                // finds the file of this process
  explicit Throttle(std::string stat_path);  // for tests

  // Time spent throttled since the last call; zero at the first one.
  Duration Since();
  bool available() const { return !path_.empty(); }

 private:
  std::string path_;
  std::optional<Duration> last_;
};

// The throttled time named in the text of a cpu.stat file; nullopt if it names none.
std::optional<Duration> ParseThrottled(std::string_view stat);

}  // namespace aurora::gossip
