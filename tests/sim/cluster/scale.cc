#include "tests/sim/cluster/scale.h"

#include <algorithm>
#include <array>
#include <map>
#include <numeric>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "shared/base/node_number.h"
#include "tests/sim/cluster/operator.h"

namespace aurora::clustersim {
namespace {

constexpr std::array<size_t, 10> kRegionPerMille = {400, 200, 120, 80, 60, 50, 40, 20, 20, 10};
// The machines start at random moments within this time, as when an autoscaler creates them.
constexpr Duration kStartsTake = Seconds(30);
constexpr Duration kIdleTime = Seconds(30);  // one period of the heartbeats and of a leaf's comparison of rows
constexpr Duration kSampleTime = Seconds(5);
// In each second, a node without news sends two pings and acknowledges about two.
constexpr uint64_t kIdleDatagrams = 4;
constexpr int kQuietSamples = 3;  // Surplus hubs step down 10 s apart.

void AddMachines(World& world, size_t nodes) {
  world.Set({{"CLUSTER_SEED_NODES", "r0-0:7946,r1-0:7946,r2-0:7946"}, {"CLUSTER_BOOTSTRAP_EXPECT", "3"}});
  for (size_t region = 0; region < kRegionPerMille.size(); ++region) {
    const size_t size = std::max<size_t>(1, nodes * kRegionPerMille[region] / 1000);
    for (size_t number = 0; number < size; ++number) {
      world.Add(absl::StrCat("r", region, "-", number), {{"CLUSTER_REGION", absl::StrCat("r", region)}});
    }
  }
}

void StartMachines(World& world) {
  Machines waiting = world.machines();
  for (const char* const seed : {"r0-0", "r1-0", "r2-0"}) {
    world[seed].Start();
    std::erase(waiting, &world[seed]);
  }
  world.Within(Seconds(30), "the seeds are ready", [&] { return world["r0-0"].IsReady(); });

  const Duration pause = kStartsTake / std::ssize(waiting);
  while (!waiting.empty()) {
    std::swap(waiting[world.kernel().rng().Below(waiting.size())], waiting.back());
    waiting.back()->Start();
    waiting.pop_back();
    world.RunFor(pause);
  }
}

// A leaf's data plane sends its claims to the first hub that it is told.
bool HasConverged(const Machines& machines) {
  std::map<uint64_t, std::string> region_of_hub;
  for (const Machine* const machine : machines) {
    if (!machine->IsReady()) {
      return false;
    }
    if (!machine->IsLeaf()) {
      region_of_hub[NodeNumber(machine->control_plane()->uid())] = machine->host().region;
    }
  }
  return std::ranges::all_of(machines, [&](const Machine* machine) {
    const v1::LimitsMembers& hubs = machine->data_plane()->limits_members();
    return !machine->IsLeaf() ||
           (!hubs.members().empty() && region_of_hub[hubs.members(0).node()] == machine->host().region);
  });
}

Load Measure(World& world, Duration time) {
  for (Machine* const machine : world.machines()) {
    machine->host().bytes_sent = 0;
    machine->host().datagrams_sent = 0;
  }
  world.RunFor(time);

  Load sum;
  uint64_t leaves = 0;
  for (const Machine* const machine : world.machines()) {
    sum.datagrams += machine->host().datagrams_sent;
    if (machine->IsLeaf()) {
      ++leaves;
      sum.leaf_bytes += machine->host().bytes_sent;
    } else {
      sum.hub_bytes = std::max(sum.hub_bytes, machine->host().bytes_sent);
    }
  }
  const auto seconds = static_cast<uint64_t>(time.millis() / 1000);
  return {.leaf_bytes = sum.leaf_bytes / std::max<uint64_t>(1, leaves) / seconds,
          .hub_bytes = sum.hub_bytes / seconds,
          .datagrams = sum.datagrams / world.machines().size() / seconds};
}

void MeasureLoads(World& world, Instant all_started, ScaleFigures& figures) {
  figures.joining = Measure(world, kSampleTime);
  for (int quiet = 0; quiet < kQuietSamples && !world.failed();) {
    quiet = Measure(world, kSampleTime).datagrams <= kIdleDatagrams ? quiet + 1 : 0;
    if (world.now() - all_started > Seconds(400)) {
      world.Fail("gossip does not become quiet");
    }
  }
  figures.to_quiet = world.now() - all_started - kSampleTime * kQuietSamples;
  figures.idle = Measure(world, kIdleTime);
}

const Machine& AnyHub(const Machines& machines) {
  return **std::ranges::find(machines, false, &Machine::IsLeaf);
}

// Returns the time until no node accepts the key, after the loss of the largest region.
Duration LoseLargestRegion(World& world, Operator& admin, const std::string& key) {
  Machines survivors;
  for (Machine* const machine : world.machines()) {
    if (machine->host().region == "r0") {
      machine->PowerOff();
    } else {
      survivors.push_back(machine);
    }
  }
  const auto one_fails = [&] {
    return !std::ranges::all_of(survivors,
                                [&](const Machine* one) { return one->TakesTraffic() && one->Accepts(key); });
  };
  if (world.RunUntil(Seconds(45), one_fails, Ms(250))) {
    world.Fail("a node of another region stops serving");
  }
  if (!world.RunUntil(Seconds(60), [&] { return HasConverged(survivors); }, Ms(250))) {
    world.Fail("a surviving leaf has no hub in its region");
    return {};
  }

  // The command itself waits for the lost nodes until its timeout.
  const Instant began = world.now();
  Instant enforced = Instant::Never();
  std::function<void()> look = [&] {
    if (std::ranges::none_of(survivors, [&](const Machine* one) { return one->Accepts(key); })) {
      enforced = world.now();
    } else if (world.now() - began < Seconds(1)) {
      world.kernel().After(Ms(5), nullptr, look);
    }
  };
  look();
  if (Operator::IsStrictSuccess(admin.Revoke(AnyHub(survivors), key))) {
    world.Fail("a strict revocation succeeds although a region is lost");
  }
  world.Within(Seconds(2), "no survivor accepts the key", [&] { return world.now() - began > Ms(1100); });
  if (enforced == Instant::Never()) {
    world.Fail("the survivors need more than a second for a revocation");
    return {};
  }
  return enforced - began;
}

}  // namespace

ScaleFigures RunAtScale(World& world, size_t nodes) {
  Operator admin(world);
  ScaleFigures figures;
  world.invariants().StopAskingForStatus();
  AddMachines(world, nodes);
  StartMachines(world);

  const Instant all_started = world.now();
  if (!world.RunUntil(Seconds(300), [&] { return HasConverged(world.machines()); }, Ms(250))) {
    world.Fail("not all nodes are ready and have a hub in their region");
    return figures;
  }
  figures.to_converge = world.now() - all_started;
  world.Within(Seconds(60), "the status is healthy and counts all nodes", [&] {
    const v1::GetClusterStatusResponse status = admin.Status(AnyHub(world.machines()));
    return status.state() == "healthy" && status.healthy_count() == std::ssize(world.machines());
  });

  for (const char* const key : {"first", "second"}) {
    if (!Operator::IsStrictSuccess(admin.CreateKey(AnyHub(world.machines()), key))) {
      world.Fail("a new key does not reach all nodes");
    }
  }
  const Instant revoked = world.now();
  if (!Operator::IsStrictSuccess(admin.Revoke(AnyHub(world.machines()), "first"))) {
    world.Fail("a strict revocation fails");
  }
  figures.to_revoke = world.now() - revoked;

  MeasureLoads(world, all_started, figures);
  figures.hubs = static_cast<size_t>(std::ranges::count(world.machines(), false, &Machine::IsLeaf));
  if (!HasConverged(world.machines())) {
    world.Fail("an idle cluster has lost a node or a hub");
  }
  figures.to_revoke_after_loss = LoseLargestRegion(world, admin, "second");
  return figures;
}

}  // namespace aurora::clustersim
