// services-sim: runs the scenarios, or random histories. With TMPDIR=/dev/shm it does not wait for a disk.
#include <cinttypes>

#include "tests/sim/services/histories.h"
#include "tests/sim/sim_main.h"

int main(int argc, char** argv) {
  namespace sim = aurora::sim;
  sim::Options options;
  if (!sim::Parse(argc, argv, "services-sim [--seeds N] [--seed FIRST]", /*measures=*/false, &options)) {
    return 2;
  }
  if (options.seeds == 0) {
    return sim::PrintScenarios(aurora::servicesim::RunScenarios()) == 0 ? 0 : 1;
  }

  uint64_t violations = 0;
  for (uint64_t seed = options.first; seed < options.first + options.seeds; ++seed) {
    const aurora::servicesim::Outcome outcome = aurora::servicesim::RunSeed(seed);
    if (options.seeds == 1) {
      std::fputs(outcome.trace.c_str(), stdout);
    }
    if (!outcome.violation.empty()) {
      ++violations;
      std::printf("--seeds 1 --seed %" PRIu64 ": %s\n", seed, outcome.violation.c_str());
      std::fflush(stdout);
    }
  }

  sim::Line("histories", options.seeds);
  sim::Line("seconds of CPU", static_cast<uint64_t>(sim::Cpu()));
  sim::Line("violations", violations);
  return violations == 0 ? 0 : 1;
}
