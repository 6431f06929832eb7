// Ids of targets and quotas. They follow from names alone, so all nodes have the same ones, also for models that the
// catalog does not list. Thread: pure. Always: an id is not 0.
#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

namespace aurora::health {

inline uint64_t IdBelow(uint64_t id, std::string_view name) {
  const auto mix = [&id](uint64_t word) {
    id = (id ^ word) * 0x9e3779b97f4a7c15;
    id ^= id >> 32;
  };
  uint64_t word = 0;
  for (; name.size() >= sizeof word; name.remove_prefix(sizeof word)) {
    std::memcpy(&word, name.data(), sizeof word);
    mix(word);
  }
  word = 1;
  for (const char c : name) {
    word = word << 8 | static_cast<uint8_t>(c);
  }
  mix(word);
  return id | uint64_t{1} << 63;
}

inline uint64_t TargetId(std::string_view provider, std::string_view model) {
  return IdBelow(IdBelow(0, model), provider);
}

}  // namespace aurora::health
