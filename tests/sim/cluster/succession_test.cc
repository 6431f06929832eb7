// Voters without disks that stop together pass their votes to the nodes that replace them:
// docs/internals/failover.md#voters.
#include <algorithm>
#include <utility>

#include "tests/sim/cluster/bucket_scenario.h"

namespace aurora::clustersim {
namespace {

class Succession : public BucketScenario {
 protected:
  Succession() { world.Set(kActivePassive); }

  // Returns three voters, the leader first.
  Machines FormVoters() {
    Machines voters = FormFromBucket(3);
    AwaitVoters(voters);
    std::ranges::stable_partition(voters, &Machine::HoldsLease);
    return voters;
  }

  Machines StartSuccessors(size_t count) {
    Machines successors = diskless.StartNodes(count);
    diskless.AwaitReady(successors, Seconds(30));
    world.RunFor(Seconds(1));
    return successors;
  }

  void AwaitVoters(const Machines& machines) {
    const auto votes = [this](const Machine* machine) {
      const v1::GetFailoverStatusResponse status = admin.FailoverStatus(*machine);
      const auto is_own = [&](const v1::Voter& voter) { return voter.node_uid() == machine->control_plane()->uid(); };
      return status.voters_size() == 3 && std::ranges::any_of(status.voters(), is_own);
    };
    const bool all_vote = world.RunUntil(Seconds(90), [&] { return std::ranges::all_of(machines, votes); }, Seconds(1));
    CHECK(all_vote);
    world.RunFor(Seconds(11));
  }

  // Stops the nodes in this order, and destroys them once all have ended.
  void StopApart(const Machines& machines, Duration pause) {
    last_held_ = world.now();
    for (Machine* const machine : machines) {
      machine->Stop();
      world.Throughout(pause, "time passes", [this] { return MeasureGap(); });
    }

    const auto runs = [](const Machine* machine) { return machine->Runs(Programs::kControlPlane); };
    world.Within(Seconds(25), "they have ended", [&] { return MeasureGap() && std::ranges::none_of(machines, runs); });
    std::ranges::for_each(machines, &Machine::Destroy);
  }

  void KeepServing() {
    const Machines remaining = diskless.Remaining();
    const auto serves = [](const Machine* machine) { return machine->TakesTraffic() && HasFormedPolicy(*machine); };
    world.Throughout(Seconds(15), "a remaining node is active", [&] {
      return std::ranges::any_of(remaining, &Machine::HoldsLease) && std::ranges::any_of(remaining, serves);
    });
  }

  Duration longest_gap;  // without a lease, during StopApart

 private:
  bool MeasureGap() {
    last_held_ = std::ranges::any_of(world.machines(), &Machine::HoldsLease) ? world.now() : last_held_;
    longest_gap = std::max(longest_gap, world.now() - last_held_);
    return true;
  }

  Instant last_held_;
};

}  // namespace

TEST_CASE_METHOD(Succession, "three old tasks that stop together leave the new ones with all votes", "[succession]") {
  const Machines old = FormVoters();
  const Machines successors = StartSuccessors(3);
  StopApart(old, Duration());
  CHECK(longest_gap.millis() <= 500);
  KeepServing();

  AwaitVoters(successors);
  Leader().Destroy();
  world.RunFor(Seconds(4));
  KeepServing();
}

TEST_CASE_METHOD(Succession, "old tasks may stop a moment apart, in any order", "[succession]") {
  const int64_t pause_ms = GENERATE(100, 520, 1500, 4000);
  const size_t leaders_turn = GENERATE(0U, 1U, 2U);
  const char* const grace = GENERATE("0s", "5s");
  CAPTURE(pause_ms, leaders_turn, grace);
  world.Set({{"AURORA_SERVER_DRAIN_GRACE", grace}});
  Machines old = FormVoters();
  std::swap(old.front(), old[leaders_turn]);
  StartSuccessors(3);
  StopApart(old, Ms(pause_ms));
  KeepServing();
}

TEST_CASE_METHOD(Succession, "two of three old tasks may stop together", "[succession]") {
  const size_t last = GENERATE(0U, 1U);
  CAPTURE(last);
  Machines old = FormVoters();
  std::swap(old.back(), old[last]);
  StartSuccessors(2);
  StopApart({old[0], old[1]}, Duration());
  CHECK(longest_gap.millis() <= 500);
  KeepServing();

  StopApart({old[2]}, Duration());
  KeepServing();
}

TEST_CASE_METHOD(Succession, "a single new task is enough to succeed three old ones", "[succession]") {
  const Machines old = FormVoters();
  StartSuccessors(1);
  StopApart(old, Duration());
  KeepServing();
}

TEST_CASE_METHOD(Succession, "voters that stop elect one of them to pass the votes on", "[succession]") {
  world.Set({{"AURORA_SERVER_DRAIN_GRACE", GENERATE("0s", "5s")}});
  const Machines old = FormVoters();
  StartSuccessors(3);
  old[0]->Destroy();
  StopApart({old[1], old[2]}, Duration());
  KeepServing();
}

TEST_CASE_METHOD(Succession, "a voter without a majority passes no vote on", "[succession]") {
  const Machines old = FormVoters();
  const Machines successors = StartSuccessors(3);
  world.Isolate({old[0], old[1]});
  StopApart({old[2]}, Duration());
  world.Throughout(Seconds(20), "no new task is active",
                   [&] { return std::ranges::none_of(successors, &Machine::HoldsLease); });
  CHECK((old[0]->HoldsLease() || old[1]->HoldsLease()));
}

}  // namespace aurora::clustersim
