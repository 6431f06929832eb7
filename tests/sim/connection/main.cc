// connection-sim: random histories of client connections, over the real data plane on simulated sockets.
//
//   connection-sim [--seeds N] [--seed S] [--invariant I] [--abort]
// Prints the violations, and a table of what has occurred. With one seed it prints its histories instead of the table.
// --abort: stops at the first seed that fails.
// --invariant: reports only that one. Exit 1: an invariant broke; the line after it says how to replay it.
#include <array>
#include <cinttypes>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <sys/time.h>
#include <unistd.h>

#include "dataplane/base/memory/poison.h"
#include "tests/sim/connection/world.h"
#include "tests/sim/sim_main.h"

namespace {

using namespace aurora::connsim;  // NOLINT
using namespace aurora::sim;      // NOLINT

// Of the running seed. It is prepared, because a signal handler cannot format it.
std::string replay;  // NOLINT(cppcoreguidelines-avoid-non-const-global-variables)

void PrintReplay() {
  [[maybe_unused]] const ssize_t written = ::write(STDOUT_FILENO, replay.data(), replay.size());
}

void PrintReplayOnCrash() {
  const auto handler = [](int signal) {
    PrintReplay();
    std::signal(signal, SIG_DFL);
    std::raise(signal);
  };
  std::signal(SIGABRT, handler);
  std::signal(SIGVTALRM, handler);
#ifdef AURORA_ADDRESS_SANITIZER
  __sanitizer_set_death_callback(PrintReplay);
#else
  std::signal(SIGSEGV, handler);
#endif
}

// A history that hangs ends the run with its seed.
void LimitCpuOfHistory() {
  const itimerval limit{.it_interval = {}, .it_value = {.tv_sec = 120, .tv_usec = 0}};
  ::setitimer(ITIMER_VIRTUAL, &limit, nullptr);
}

// Removes the option from the arguments. 0: it is absent.
size_t TakeInvariant(std::vector<char*>& arguments) {
  for (auto at = arguments.begin(); at + 1 < arguments.end(); ++at) {
    if (std::string_view(*at) == "--invariant") {
      const size_t number = std::strtoul(at[1], nullptr, 10);
      arguments.erase(at, at + 2);
      return number;
    }
  }
  return 0;
}

}  // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): An exception aborts the run, which is a failure like any other.
int main(int argc, char** argv) {
  constexpr const char* kUsage = "connection-sim [--seeds N] [--seed S] [--invariant 1..20] [--abort]";
  std::vector<char*> arguments(argv, argv + argc);
  const size_t only = TakeInvariant(arguments);
  const bool aborts = std::erase(arguments, std::string_view("--abort")) > 0;
  Options options;
  options.seeds = 1000;
  if (!Parse(static_cast<int>(arguments.size()), arguments.data(), kUsage, false, &options)) {
    return 2;
  }
  if (options.mutants || only > kInvariantNames.size()) {
    std::fprintf(stderr, "usage: %s\n", kUsage);
    return 2;
  }
  PrintReplayOnCrash();
  Coverage coverage;
  std::array<uint64_t, kInvariantNames.size()> broken{};
  uint64_t failed = 0;
  for (uint64_t seed = options.first; seed < options.first + options.seeds; ++seed) {
    replay = Cat("  replay: connection-sim --seeds 1 --seed ", seed, "\n");
    LimitCpuOfHistory();
    std::set<size_t> invariants;
    for (const Violation& violation : RunSeed(seed, options.seeds == 1, coverage)) {
      if (only == 0 || only == violation.invariant) {
        std::printf("seed %" PRIu64 ": invariant %zu: %s\n", seed, violation.invariant, violation.what.c_str());
        invariants.insert(violation.invariant);
      }
    }
    for (const size_t invariant : invariants) {
      ++broken[invariant - 1];
    }
    if (!invariants.empty()) {
      ++failed;
      std::printf("%s", replay.c_str());
      std::fflush(stdout);
    }
    if (aborts && failed > 0) {
      return 1;
    }
  }
  replay.clear();
  if (options.seeds > 1) {
    Line("histories", options.seeds);
    for (const Coverage::Counter& counter : coverage.counters()) {
      Line(counter.name.c_str(), counter.count);
    }
    for (size_t i = 0; i < broken.size(); ++i) {
      Line(Cat("not ", i + 1, ": ", kInvariantNames[i]).c_str(), broken[i]);
    }
    Line("seconds of CPU", static_cast<uint64_t>(Cpu()));
  }
  Line("violations", failed);
  return failed == 0 ? 0 : 1;
}
