#include "tests/sim/cluster/scenario.h"

#include <algorithm>
#include <cstdlib>
#include <iostream>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"

namespace aurora::clustersim {
namespace {

// NOLINTBEGIN(concurrency-mt-unsafe): the simulator has one thread
uint64_t ChosenSeed() {
  const char* const seed = std::getenv("AURORA_CLUSTER_SEED");
  return seed == nullptr ? 1 : std::strtoull(seed, nullptr, 10);
}

bool WantsLog() {
  return std::getenv("AURORA_CLUSTER_LOG") != nullptr;
}
// NOLINTEND(concurrency-mt-unsafe)

}  // namespace

Scenario::Scenario() : world(ChosenSeed(), WantsLog() ? History::Detail::kWholeLog : History::Detail::kEvents) {}

Scenario::~Scenario() noexcept(false) {
  if (WantsLog() || world.failed()) {
    std::cout << world.Describe();
  }
  CHECK(world.failure() == "");
}

void Scenario::Form(std::initializer_list<Settings> nodes) {
  const size_t founders = std::min<size_t>(nodes.size(), 3);
  std::vector<std::string> seeds;
  for (size_t number = 1; number <= founders; ++number) {
    seeds.push_back("n" + std::to_string(number) + ":7946");
  }
  world.Set(
      {{"CLUSTER_SEED_NODES", absl::StrJoin(seeds, ",")}, {"CLUSTER_BOOTSTRAP_EXPECT", std::to_string(founders)}});

  for (const Settings& own : nodes) {
    world.Add("n" + std::to_string(world.machines().size() + 1), own);
  }
  StartAll();
}

void Scenario::Form(size_t count) {
  count == 1 ? Form({Settings()}) : count == 2 ? Form({{}, {}}) : Form({{}, {}, {}});
  for (size_t number = 4; number <= count; ++number) {
    Join("n" + std::to_string(number));
  }
}

void Scenario::StartAll() {
  for (Machine* const machine : world.machines()) {
    machine->Start();
  }
  const auto serves = [](const Machine* machine) { return machine->is_witness() || machine->IsReady(); };
  world.Within(Seconds(30), "all nodes are ready", [&] { return std::ranges::all_of(world.machines(), serves); });

  // The first heartbeats that call the nodes ready must have arrived.
  world.RunFor(Seconds(2));
  if (!Operator::IsStrictSuccess(admin.CreateKey(node(1), "first-key"))) {
    world.Fail("the first key does not reach all nodes");
  }
}

Machine& Scenario::Join(const std::string& name, const Settings& settings) {
  Machine& machine = world.Add(name, settings);
  machine.Start();
  world.Within(Seconds(30), name + " has joined",
               [&] { return machine.is_witness() ? !machine.ClusterId().empty() : machine.IsReady(); });
  world.RunFor(Seconds(2));
  return machine;
}

void Scenario::ShutDown(Machine& machine) {
  machine.Stop();
  world.Within(Seconds(30), machine.name() + " has shut down",
               [&] { return !machine.Runs(Programs::kControlPlane) && !machine.Runs(Programs::kDataPlane); });
}

void Scenario::Restart(Machine& machine) {
  ShutDown(machine);
  machine.Start();
}

void Scenario::AwaitListed(const Machine& at, const Machine& machine, std::string_view status, Duration limit) {
  const auto listed = [&] { return admin.Node(at, machine.name()).status(); };
  if (!world.RunUntil(limit, [&] { return listed() == status; }, Ms(250))) {
    world.Fail("expected that " + at.name() + " lists " + machine.name() + " as " + std::string(status));
  }
}

void Scenario::AwaitHealthy(Duration limit) {
  if (!world.RunUntil(limit, [this] { return admin.AllHealthy(); }, Ms(250))) {
    std::string reasons;
    for (const Machine* const machine : world.machines()) {
      reasons += "\n" + machine->name() + ": " + Reasons(*machine);
    }
    world.Fail("expected a healthy cluster:" + reasons);
  }
}

Machine& Scenario::Leader() {
  const Machines& all = world.machines();
  world.Within(Seconds(10), "a node holds the lease", [&] { return std::ranges::any_of(all, &Machine::HoldsLease); });
  const auto found = std::ranges::find_if(all, &Machine::HoldsLease);
  return found == all.end() ? *all.front() : **found;
}

Machine& Scenario::OtherThan(std::initializer_list<const Machine*> those) const {
  return **std::ranges::find_if(world.machines(),
                                [&](const Machine* one) { return std::ranges::count(those, one) == 0; });
}

std::string Scenario::Reasons(const Machine& at) {
  return absl::StrJoin(admin.Status(at).reasons(), "\n");
}

std::string Scenario::Warnings(const Machine& at) {
  return absl::StrJoin(admin.Status(at).warnings(), "\n");
}

void Scenario::AwaitReason(const Machine& at, Duration limit, std::string_view text) {
  if (!world.RunUntil(limit, [&] { return Reasons(at).find(text) != std::string::npos; }, Ms(250))) {
    world.Fail("expected that " + at.name() + " gives the reason \"" + std::string(text) + "\", but it gives:\n" +
               Reasons(at));
  }
}

void Scenario::AwaitWarning(const Machine& at, Duration limit, std::string_view text) {
  if (!world.RunUntil(limit, [&] { return Warnings(at).find(text) != std::string::npos; }, Ms(250))) {
    world.Fail("expected that " + at.name() + " warns \"" + std::string(text) + "\", but it warns:\n" + Warnings(at));
  }
}

bool Scenario::HasEvent(std::string_view text) const {
  return world.Describe().find(text) != std::string::npos;
}

}  // namespace aurora::clustersim
