// The histories of the simulated services: those of known faults, and random ones. Thread: one.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace aurora::servicesim {

// Returns the name of each scenario with its violation, which is "" if it holds.
std::vector<std::pair<std::string, std::string>> RunScenarios();

struct Outcome {
  std::string violation;
  std::string trace;
};
Outcome RunSeed(uint64_t seed);

}  // namespace aurora::servicesim
