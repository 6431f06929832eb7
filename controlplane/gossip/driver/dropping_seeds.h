// DroppingSeeds: the seeds that take a connection and close it without an answer. A node does so to a peer with another
// label or key, and tells it nothing else. It also keeps the last error of each seed that cannot be reached.
// Thread: owner's. Bounds: kMaxAddresses; further ones are not watched. Errors: none.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "shared/base/time.h"

namespace aurora::gossip {

class DroppingSeeds {
 public:
  static constexpr size_t kMaxAddresses = 1024;
  static constexpr size_t kErrorsMax = 8;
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
      found->second.error.clear();
    }
  }

  void OnFailed(const std::string& address, std::string error) {
    if (const auto found = seeds_.find(address); found != seeds_.end()) {
      found->second.drops = 0;
      found->second.error = std::move(error);
    }
  }

  // An exchange with this address has succeeded, or a member lives there.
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

  // "address: error", for the first kErrorsMax.
  std::vector<std::string> Unreachable() const {
    std::vector<std::string> errors;
    for (const auto& [address, seed] : seeds_) {
      if (!seed.error.empty() && errors.size() < kErrorsMax) {
        errors.push_back(address + ": " + seed.error);
      }
    }
    return errors;
  }

 private:
  struct Seed {
    int drops = 0;
    std::string error;
    Instant until;
  };
  std::map<std::string, Seed> seeds_;
};

}  // namespace aurora::gossip
