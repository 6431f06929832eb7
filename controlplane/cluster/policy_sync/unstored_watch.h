// UnstoredWatch: notices that policy from other nodes cannot be stored, as on a full disk, and decides when the node
// must stop serving: soon if a revocation is among it, otherwise after max_staleness.
// Thread: one. Pure. Always: only catching up with the other nodes ends it, not the absence of further failures.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "shared/base/time.h"

namespace aurora::sync {

class UnstoredWatch {
 public:
  // A single failed write is repeated within this time.
  static constexpr Duration kRevocationGrace = Duration::Seconds(1);

  explicit UnstoredWatch(Duration max_staleness) : max_staleness_(max_staleness) {}

  void Failed(Instant now, bool revocation, std::string error) {
    block_at_ = std::min(block_at_, now + (revocation ? kRevocationGrace : max_staleness_));
    failed_at_ = now;
    error_ = std::move(error);
  }
  // An earlier control plane of this node had stopped the data plane.
  void Resume(Instant now) {
    block_at_ = failed_at_ = now;
    error_ = "a write failed before the control plane was restarted";
  }
  // At `at` this node held everything that the others had.
  void Synced(Instant at) {
    if (at > failed_at_) {
      block_at_ = Instant::Never();
    }
  }

  bool failing() const { return block_at_ != Instant::Never(); }
  bool Blocks(Instant now) const { return now >= block_at_; }
  // For the status; empty: there is none.
  std::string Problem(Instant now) const {
    if (!failing()) {
      return "";
    }
    return std::string("policy from other nodes cannot be stored") +
           (Blocks(now) ? ", so this node serves no requests: " : ": ") + error_;
  }

 private:
  const Duration max_staleness_;
  Instant block_at_ = Instant::Never();
  Instant failed_at_;
  std::string error_;
};

}  // namespace aurora::sync
