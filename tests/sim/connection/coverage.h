// Coverage: how often each kind of situation has occurred. An invariant that holds proves nothing about a kind that
// never occurs. Thread: a value.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/connection/history.h"

namespace aurora::connsim {

class Coverage {
 public:
  struct Counter {
    std::string name;
    uint64_t count = 0;
  };

  void Add(const History& history, const Kernel& kernel);
  // Counts one situation of a history about access, and makes its kind known even if it has not `occurred`.
  void Note(std::string_view name, std::string_view detail, bool occurred);
  // All kinds that Add or Note have seen, also those that have not occurred.
  std::vector<Counter> counters() const;

 private:
  void AddRequests(const History& history);
  void AddWaits(const History& history);
  void AddAttempts(const History& history);
  // Every Add calls it for the same kinds in the same order.
  void Count(std::string_view name, std::string_view detail, uint64_t count);

  std::vector<Counter> counters_;
  size_t next_ = 0;
  std::map<std::string, uint64_t> noted_;
};

}  // namespace aurora::connsim
