// MinuteLimit: allows each address or person a number of actions in a minute. Thread: one.
// Bounds: kNamesMax names; further ones are rejected until the minute ends.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace aurora::signin {

class MinuteLimit {
 public:
  explicit MinuteLimit(int per_minute) : per_minute_(per_minute) {}

  bool Take(const std::string& name, int64_t now_s) {
    if (now_s < began_s_ || now_s >= began_s_ + 60) {
      began_s_ = now_s;
      counts_.clear();
    }
    if (counts_.size() >= kNamesMax && !counts_.contains(name)) {
      return false;
    }
    int& count = counts_[name];
    const bool allowed = count < per_minute_;
    count += allowed ? 1 : 0;
    return allowed;
  }
  void Refund(const std::string& name) {
    if (const auto found = counts_.find(name); found != counts_.end() && --found->second <= 0) {
      counts_.erase(found);
    }
  }

 private:
  static constexpr size_t kNamesMax = 20'000;

  const int per_minute_;
  int64_t began_s_ = 0;
  std::map<std::string, int> counts_;
};

}  // namespace aurora::signin
