#include "tests/sim/services/histories.h"

#include "absl/strings/str_cat.h"
#include "tests/sim/services/invariants.h"

namespace aurora::servicesim {
namespace {

std::string ExpectSpent(Node& hub, int64_t requests) {
  const int64_t spent = hub.data->Spent();
  const int64_t bill = requests * kFirstPrice;
  return spent == bill ? "" : absl::StrCat("budget: ", hub.id, " has ", spent, " spent for a bill of ", bill);
}

std::string OldSnapshot(World& world) {
  Node& node = world.nodes[2];
  world.Serve(node, 20);
  world.scheduler.Run(5000);
  world.TakeSnapshot(node);
  world.Serve(node, 50);
  world.scheduler.Run(5000);

  world.RestoreSnapshot(node);
  world.Start(node);
  world.scheduler.Run(500);
  world.Serve(node, 60);
  return HealAndCheck(world);
}

std::string OldSnapshotAfterClockAhead(World& world) {
  Node& node = world.nodes[2];
  world.SetClock(node, 35);
  world.Serve(node, 1);
  world.SetClock(node, 0);
  return OldSnapshot(world);
}

// The restored hub's newer and lower count replaces the one that the others have.
std::string OldSnapshotAndOlderBudget(World& world) {
  Node& node = world.nodes[2];
  world.CreateBudgetOfLastMonth();
  world.Serve(node, 20);
  world.scheduler.Run(5000);
  world.TakeSnapshot(node);
  world.Serve(node, 50);
  world.scheduler.Run(5000);

  world.SetCutOff(node, /*cut_off=*/true);
  world.RestoreSnapshot(node);
  world.Start(node);
  world.scheduler.Run(12'000);
  world.Serve(node, 30);
  world.scheduler.Run(2000);
  world.Kill(node);
  return HealAndCheck(world);
}

std::string ClocksYearsAhead(World& world) {
  world.Serve(world.nodes[2], 10);
  world.scheduler.Run(5000);
  world.LoseDisk(world.nodes[2], "n4");
  for (Node& node : world.nodes) {
    world.SetClock(node, 3650);
  }
  world.scheduler.Run(70'000);
  return HealAndCheck(world);
}

std::string BudgetWhileLeafChangesHub(World& world) {
  for (Node& node : world.nodes) {
    world.Serve(node, 2);
  }
  world.Kill(*world.leaf().hub);
  world.scheduler.Run(10);
  world.CreateBudget(world.nodes[1]);

  // The usage of the dead hub follows only when it returns.
  world.scheduler.Run(70'000);
  const std::string violation = ExpectSpent(world.nodes[1], 6);
  return violation.empty() ? HealAndCheck(world) : violation;
}

std::string KillsBeforeFirstPass(World& world) {
  world.Serve(world.nodes[0], 5);
  world.CreateBudget(world.nodes[0]);
  for (Node& hub : world.hubs()) {
    world.Kill(hub);
  }
  return HealAndCheck(world);
}

std::string LostRepricing(World& world) {
  Node& node = world.nodes[2];
  world.CreateBudget(node);
  world.Serve(node, 10);
  world.scheduler.Run(4000);

  world.Reprice(node);
  world.LoseDisk(node, "n4");
  return HealAndCheck(world);
}

std::string ClockAhead(World& world) {
  Node& node = world.nodes[2];
  world.CreateBudget(node);
  world.Serve(node, 10);
  world.scheduler.Run(2000);

  world.SetClock(node, 35);
  world.scheduler.Run(2000);
  return ExpectSpent(node, 10);
}

std::string StartWithClockAhead(World& world) {
  ClockAhead(world);
  world.Kill(world.nodes[2]);
  world.Start(world.nodes[2]);
  world.scheduler.Run(500);
  return ExpectSpent(world.nodes[2], 10);
}

// Neither hub can tell whose clock is right, so one of them confirms frames without its counts of this month.
std::string TwoHubsStartInDifferentMonths(World& world) {
  Node& ahead = world.nodes[0];
  world.SetCutOff(world.nodes[2], /*cut_off=*/true);
  world.scheduler.Run(6000);
  world.CreateBudget(ahead);
  world.scheduler.Run(40);
  world.Kill(world.nodes[1]);
  world.Serve(ahead, 6);
  world.scheduler.Run(2000);

  world.SetClock(ahead, 35);
  world.Kill(ahead);
  world.Start(ahead);
  world.Start(world.nodes[1]);
  world.scheduler.Run(15'000);
  return HealAndCheck(world);
}

std::string AllClocksCorrected(World& world) {
  ClockAhead(world);
  for (const int64_t days : {35, 0}) {
    for (Node& node : world.nodes) {
      world.SetClock(node, days);
    }
    world.scheduler.Run(2000);
  }
  const std::string violation = ExpectSpent(world.nodes[2], 10);
  return violation.empty() ? HealAndCheck(world) : violation;
}

std::string RevertWithoutFirstHub(World& world) {
  world.MakeBadChange(world.nodes[0]);
  world.SetCutOff(world.nodes[0], /*cut_off=*/true);
  world.scheduler.Run(10'000);
  world.Heal();
  world.scheduler.Run(15'000);
  return HealAndCheck(world);
}

// Any node may be killed or cut off. One victim also has either a wrong clock or one fault of its disk.
class RandomHistory {
 public:
  explicit RandomHistory(World& world)
      : world_(world), victim_(Pick(world.nodes)), fault_(static_cast<Fault>(Between(0, 2))) {}

  std::string Run() {
    const int64_t begins = Between(2, 15);
    const int64_t ends = begins + Between(3, 15);
    for (int64_t step = 0; step < 40 && violation_.empty(); ++step) {
      if (step == begins) {
        BeginFault();
      } else if (step == ends) {
        EndFault();
      } else if (Between(0, 4) == 0) {
        Disturb();
      } else {
        Use();
      }
      world_.scheduler.Run(Between(0, 3) == 0 ? Between(0, 4000) : Between(1, 100));
    }
    return violation_.empty() ? HealAndCheck(world_) : violation_;
  }

 private:
  enum class Fault : uint8_t { kWrongClock, kOldSnapshot, kLostDisk };

  int64_t Between(int64_t low, int64_t high) { return world_.scheduler.Between(low, high); }
  Node& Pick(std::span<Node> nodes) { return nodes[static_cast<size_t>(Between(0, std::ssize(nodes) - 1))]; }

  void BeginFault() {
    if (fault_ == Fault::kWrongClock) {
      world_.SetClock(victim_, 35);
    } else if (fault_ == Fault::kOldSnapshot) {
      world_.TakeSnapshot(victim_);
    }
  }

  void EndFault() {
    if (fault_ == Fault::kWrongClock) {
      world_.SetClock(victim_, 0);
    } else if (fault_ == Fault::kOldSnapshot) {
      world_.RestoreSnapshot(victim_);
    } else {
      world_.LoseDisk(victim_, Between(0, 1) == 0 ? victim_.id : "n4");
    }
    world_.Start(victim_);
  }

  void Disturb() {
    const int64_t choice = Between(0, 3);
    if (choice == 0) {
      world_.Kill(Pick(world_.nodes));
    } else if (choice == 1) {
      world_.SetCutOff(Pick(world_.nodes), /*cut_off=*/true);
    } else {
      for (Node& node : world_.nodes) {
        world_.SetCutOff(node, choice == 2 && node.cut_off);
        world_.Start(node);
      }
    }
  }

  void Use() {
    Node& node = Between(0, 1) == 0 ? victim_ : Pick(world_.nodes);
    Node& hub = Pick(world_.hubs());
    const int64_t choice = Between(0, 99);
    if (choice < 60) {
      world_.Serve(node, Between(1, 4));
    } else if (choice < 67) {
      world_.Reprice(node);
    } else if (choice < 77) {
      world_.CreateBudget(hub);
    } else if (choice < 89) {
      world_.WriteAuditEntry(hub);
    } else if (choice < 92) {
      world_.MakeBadChange(hub);
    } else {
      violation_ = CheckDuringFaults(world_, hub);
    }
  }

  World& world_;
  Node& victim_;
  const Fault fault_;
  std::string violation_;
};

}  // namespace

std::vector<std::pair<std::string, std::string>> RunScenarios() {
  const auto run = [](std::string (*scenario)(World&)) {
    World world(/*seed=*/1);
    return scenario(world);
  };
  return {
      {"a node is restored from an old snapshot", run(OldSnapshot)},
      {"the same after a clock that was ahead", run(OldSnapshotAfterClockAhead)},
      {"the same alone, under last month's budget", run(OldSnapshotAndOlderBudget)},
      {"all clocks are ten years ahead for a minute", run(ClocksYearsAhead)},
      {"a new budget while a leaf changes its hub", run(BudgetWhileLeafChangesHub)},
      {"all hubs are killed after the first budget", run(KillsBeforeFirstPass)},
      {"a disk is lost just after a repricing", run(LostRepricing)},
      {"a clock jumps 35 days ahead", run(ClockAhead)},
      {"a hub starts with its clock 35 days ahead", run(StartWithClockAhead)},
      {"two hubs start in different months", run(TwoHubsStartInDifferentMonths)},
      {"all clocks jump ahead and are corrected", run(AllClocksCorrected)},
      {"the first hub is cut off after a bad change", run(RevertWithoutFirstHub)},
  };
}

Outcome RunSeed(uint64_t seed) {
  World world(seed);
  std::string violation = RandomHistory(world).Run();
  return {std::move(violation), world.trace()};
}

}  // namespace aurora::servicesim
