// Silence: the requests that one server has got since its last first token, whether or not their clients still wait.
// Thread: all loops share it without a lock. A request that is added at the moment of a first token may be lost or
// kept, and the next one corrects that. Bounds: it keeps the kKept requests that are due first.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>

#include "shared/base/time.h"

namespace aurora::pool {

class Silence {
 public:
  static constexpr size_t kKept = 4;

  // A request should have its first token at `due`.
  void Add(Instant due);
  // That request has ended in a way that says nothing about the server.
  void Remove(Instant due);
  void End();

  // Returns when `requests` of them are overdue, or Never if there are fewer. Requires 1 to kKept.
  Instant DueOf(size_t requests) const;

 private:
  std::array<std::atomic<Instant>, kKept> dues_ = {Instant::Never(), Instant::Never(), Instant::Never(),
                                                   Instant::Never()};
};

}  // namespace aurora::pool
