// cluster-sim: runs random histories of whole nodes, or one large cluster.
// Source: docs/internals/testing.md#the-simulator-of-the-cluster.
#include <cinttypes>
#include <cstdio>
#include <string>
#include <string_view>

#include <sys/resource.h>

#include "absl/strings/numbers.h"
#include "tests/sim/cluster/random_bucket_history.h"
#include "tests/sim/cluster/random_deployments.h"
#include "tests/sim/cluster/random_history.h"
#include "tests/sim/cluster/scale.h"
#include "tests/sim/sim_main.h"

namespace aurora::clustersim {
namespace {

constexpr const char* kUsage =
    "usage: cluster-sim [--seed FIRST] [--seeds COUNT | --nodes COUNT] [--bucket | --deployments] [--history | --log]\n"
    "  --bucket       runs histories of nodes that have a bucket and no lasting disks\n"
    "  --deployments  runs histories in which such nodes get new settings files\n"
    "  --nodes        runs one cluster of this size, at least 50, and prints its figures\n"
    "  --history      prints the faults, commands and events also of a run that passes\n"
    "  --log          prints them with the nodes' whole log\n";

struct Options {
  uint64_t first = 1;
  uint64_t seeds = 1;
  uint64_t nodes = 0;
  std::string_view kind;  // the flag that has chosen the histories, or none
  bool history = false;
  bool log = false;
};

bool Parse(int argc, char** argv, Options& options) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view flag = argv[i];
    uint64_t* const number = flag == "--seed"    ? &options.first
                             : flag == "--seeds" ? &options.seeds
                             : flag == "--nodes" ? &options.nodes
                                                 : nullptr;
    if (flag == "--history" || flag == "--log") {
      options.history = true;
      options.log |= flag == "--log";
    } else if (flag == "--bucket" || flag == "--deployments") {
      options.kind = flag;
    } else if (number == nullptr || ++i == argc || !absl::SimpleAtoi(argv[i], number)) {
      return false;
    }
  }
  return options.nodes == 0 ? options.seeds > 0 : options.nodes >= 50 && options.seeds == 1 && options.kind.empty();
}

// Returns true if the run has passed.
bool Report(World& world, uint64_t seed, const Options& options) {
  if (world.failed() || options.history) {
    std::printf("%strace %016" PRIx64 "\n", world.Describe().c_str(), world.kernel().trace());
  }
  if (world.failed()) {
    std::printf("seed %" PRIu64 " fails: %s\n  replay: cluster-sim --seed %" PRIu64 " --log %s%s\n", seed,
                world.failure().c_str(), seed, std::string(options.kind).c_str(),
                options.nodes == 0 ? "" : "--nodes ...");
  }
  std::fflush(stdout);
  return !world.failed();
}

bool RunHistories(const Options& options) {
  uint64_t violations = 0;
  uint64_t events = 0;
  Duration simulated;
  for (uint64_t seed = options.first; seed < options.first + options.seeds; ++seed) {
    World world(seed, options.log ? History::Detail::kWholeLog : History::Detail::kEvents);
    if (options.kind.empty()) {
      RunRandomHistory(world);
    } else if (options.kind == "--bucket") {
      RunRandomBucketHistory(world);
    } else {
      RunRandomDeployments(world);
    }
    violations += Report(world, seed, options) ? 0U : 1U;
    events += world.kernel().events();
    simulated = simulated + (world.now() - Instant());
  }

  sim::Line("histories", options.seeds);
  sim::Line("simulated seconds", static_cast<uint64_t>(simulated.millis() / 1000));
  sim::Line("events", events);
  sim::Line("seconds of CPU", static_cast<uint64_t>(sim::Cpu()));
  sim::Line("violations", violations);
  return violations == 0;
}

bool RunLargeCluster(const Options& options) {
  // Each node has about ten files open.
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);

  World world(options.first, options.log ? History::Detail::kWholeLog : History::Detail::kOwnNotes);
  const ScaleFigures figures = RunAtScale(world, options.nodes);
  const auto millis = [](Duration time) { return static_cast<uint64_t>(time.millis()); };
  sim::Line("simulated nodes", world.machines().size());
  sim::Line("hubs", figures.hubs);
  sim::Line("ms from the last start to convergence", millis(figures.to_converge));
  sim::Line("ms of a strict revocation", millis(figures.to_revoke));
  sim::Line("ms of a revocation without largest region", millis(figures.to_revoke_after_loss));
  sim::Line("ms from the last start to quiet gossip", millis(figures.to_quiet));
  sim::Line("bytes a second from a leaf until then", figures.joining.leaf_bytes);
  sim::Line("bytes a second from an idle leaf", figures.idle.leaf_bytes);
  sim::Line("bytes a second from the busiest idle hub", figures.idle.hub_bytes);
  sim::Line("seconds of CPU", static_cast<uint64_t>(sim::Cpu()));
  return Report(world, options.first, options);
}

}  // namespace
}  // namespace aurora::clustersim

int main(int argc, char** argv) {
  aurora::clustersim::Options options;
  if (!aurora::clustersim::Parse(argc, argv, options)) {
    std::fputs(aurora::clustersim::kUsage, stderr);
    return 2;
  }
  const bool passed =
      options.nodes == 0 ? aurora::clustersim::RunHistories(options) : aurora::clustersim::RunLargeCluster(options);
  return passed ? 0 : 1;
}
