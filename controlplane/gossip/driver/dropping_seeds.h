// DroppingSeeds: the seeds that take a connection and close it without an answer. A node does so to a peer with another
// label or key, and tells it nothing else.
// Thread: owner's. Bounds: kMaxAddresses; further ones are not watched. Errors: none.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "shared/base/time.h"

namespace aurora::gossip {

class DroppingSeeds {
 public:
  static constexpr size_t kMaxAddresses = 1024;
  static constexpr int kDropsInARow = 3;  // a seed that stops or is overloaded drops an exchange too
  static constexpr Duration kKept = Duration::Seconds(3600);  // after a seed last had this address

  // A seed has this address now.
  void Watch(Instant now, const std::string& address) {
    if (seeds_.size() < kMaxAddresses || seeds_.contains(address)) {
      seeds_[address].until = now + kKept;
    }
  }

  void OnDropped(const std::string& address) {
    if (const auto found = seeds_.find(address); found != seeds_.end() && found->second.drops < kDropsInARow) {
      ++found->second.drops;
    }
  }

  // An exchange with this address has ended in another way, or a member lives there.
  void Forget(const std::string& address) { seeds_.erase(address); }

  // Sorted.
  std::vector<std::string> List(Instant now) {
    std::erase_if(seeds_, [now](const auto& entry) { return entry.second.until <= now; });
    std::vector<std::string> dropping;
    for (const auto& [address, seed] : seeds_) {
      if (seed.drops == kDropsInARow) {
        dropping.push_back(address);
      }
    }
    return dropping;
  }

 private:
  struct Seed {
    int drops = 0;
    Instant until;
  };
  std::map<std::string, Seed> seeds_;
};

}  // namespace aurora::gossip
