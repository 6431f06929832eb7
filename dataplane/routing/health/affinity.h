// DistanceOf: lets a conversation always choose the same one of several accounts or models, on every node, without a
// memory of it. The nearest is chosen. If that one is out of order, the next nearest takes its place, and all other
// conversations stay where they are.
// Source: weighted rendezvous hashing (Thaler and Ravishankar, 1998; Schindelhauer and Schomaker, 2005).
// Thread: pure. Always: over many conversations each name is the nearest as often as its weight says.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string_view>

namespace aurora::health {

inline double DistanceOf(uint64_t conversation, std::string_view name, uint32_t weight) {
  uint64_t hash = conversation;
  for (const char c : name) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  }
  hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9;
  hash = (hash ^ (hash >> 27)) * 0x94d049bb133111eb;
  hash ^= hash >> 31;
  const double share = static_cast<double>((hash >> 11) + 1) * 0x1.0p-53;  // above 0, at most 1
  return -std::log(share) / std::max<uint32_t>(weight, 1);
}

}  // namespace aurora::health
