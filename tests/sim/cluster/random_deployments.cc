#include "tests/sim/cluster/random_deployments.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tests/sim/cluster/diskless_cluster.h"

namespace aurora::clustersim {
namespace {

// No file changes this field, so an edit by hand must stay.
constexpr const char* kEditedField = "edited";
constexpr const char* kEditedValue = "by-hand";

class RandomDeployments {
 public:
  explicit RandomDeployments(World& world)
      : world_(world), admin_(world), cluster_(world, admin_), rng_(world.kernel().rng()) {}

  void Run();

 private:
  enum class Course { kDisturbed, kAborted, kCalm };

  // Returns the tasks that have the wanted file, or those that have another one.
  Machines Tasks(bool has_wanted_file) const;
  const Machine* AnyReadyHub();

  SettingsFile NextFile();
  void Deploy();
  // Replaces tasks until all have the wanted file. The platform gives up if new ones stay unready.
  void RollOut(Course course);
  void StartTasks(size_t count, Course course);

  void Disturb();
  void KillTask();
  void BeginOutage();
  void Revoke();

  void Settle();
  bool HasWantedPolicy(const Machine& task) const;
  void CheckHealth();

  World& world_;
  Operator admin_;
  DisklessCluster cluster_;
  Rng& rng_;
  const size_t task_count_ = rng_.OneIn(16) ? 4 : 1 + rng_.Below(3);
  SettingsFile wanted_ = {{"budget", "0"}, {"credential", "0"}, {kEditedField, "by-file"}};
  std::vector<SettingsFile> earlier_files_;
  std::vector<std::string> revoked_;
  int last_number_ = 0;
};

Machines RandomDeployments::Tasks(bool has_wanted_file) const {
  Machines tasks = cluster_.Remaining();
  std::erase_if(tasks, [&](const Machine* task) { return (task->file() == wanted_) != has_wanted_file; });
  return tasks;
}

const Machine* RandomDeployments::AnyReadyHub() {
  Machines hubs = cluster_.Remaining();
  std::erase_if(hubs, [](const Machine* one) { return one->IsLeaf() || !one->IsReady(); });
  return hubs.empty() ? nullptr : hubs[rng_.Below(hubs.size())];
}

// ---- The platform

SettingsFile RandomDeployments::NextFile() {
  SettingsFile file = wanted_;
  const std::string number = std::to_string(++last_number_);
  switch (rng_.Below(5)) {
    case 0:
      return earlier_files_[rng_.Below(earlier_files_.size())];  // A commit is reverted.
    case 1:
      file["credential"] = rng_.OneIn(2) ? kMistyped : number;
      break;
    case 2:
      file["key-" + number] = "added";
      break;
    default:
      file["budget"] = number;
  }
  return file;
}

void RandomDeployments::Deploy() {
  earlier_files_.push_back(wanted_);
  wanted_ = NextFile();
  world_.Note("platform", "deploys " + absl::StrJoin(wanted_, ",", absl::PairFormatter("=")));
  const bool is_rolled_back = wanted_.at("credential") == kMistyped || rng_.OneIn(3);
  RollOut(is_rolled_back && rng_.OneIn(2) ? Course::kAborted : Course::kDisturbed);

  if (is_rolled_back) {
    world_.Note("platform", "rolls back");
    wanted_ = earlier_files_.back();
    RollOut(Course::kDisturbed);
  }
}

void RandomDeployments::RollOut(Course course) {
  const size_t batch = course != Course::kCalm && rng_.OneIn(3) ? 2 : task_count_;
  const Duration patience = wanted_.at("credential") == kMistyped ? Seconds(5) : Seconds(25);
  while (!world_.failed() && (Tasks(/*has_wanted_file=*/true).size() < task_count_ || !Tasks(false).empty())) {
    StartTasks(std::min(batch, task_count_ - Tasks(/*has_wanted_file=*/true).size()), course);

    const Machines tasks = Tasks(/*has_wanted_file=*/true);
    if (course == Course::kCalm) {
      cluster_.AwaitReady(tasks, Seconds(90));
    } else if (!world_.RunUntil(patience, [&] { return std::ranges::all_of(tasks, &Machine::IsReady); }, Ms(250))) {
      return;
    }
    if (course == Course::kAborted) {
      return;
    }

    Machines outdated = Tasks(/*has_wanted_file=*/false);
    outdated.resize(std::min(outdated.size(), batch));
    cluster_.Retire(outdated);
    if (course != Course::kCalm) {
      Disturb();
    }
  }
}

void RandomDeployments::StartTasks(size_t count, Course course) {
  const Machines tasks = cluster_.StartNodes(count, {{"AURORA_SERVER_DRAIN_GRACE", "1s"}}, wanted_);
  if (course == Course::kCalm) {
    return;
  }

  if (!tasks.empty() && rng_.OneIn(8)) {
    world_.Isolate(tasks);
    world_.kernel().After(world_.kernel().Between(Seconds(1), Seconds(45)), nullptr,
                          [this] { world_.RepairNetwork(); });
  }
  Disturb();
}

// ---- What happens meanwhile

void RandomDeployments::Disturb() {
  using Self = RandomDeployments;
  constexpr std::array kEvents = {&Self::KillTask, &Self::BeginOutage, &Self::Revoke, &Self::Revoke};
  while (!world_.failed() && rng_.OneIn(2)) {
    world_.RunFor(world_.kernel().Between(Duration(), Seconds(2)));
    (this->*kEvents[rng_.Below(kEvents.size())])();
  }
}

void RandomDeployments::KillTask() {
  const Machines tasks = cluster_.Remaining();
  if (tasks.empty()) {
    return;
  }
  Machine& task = *tasks[rng_.Below(tasks.size())];
  if (rng_.OneIn(2)) {
    task.Kill();  // Unlike after the loss of its machine, the peers see its connections end.
  }
  task.Destroy();

  // The command has warned that the bucket lacks these.
  for (const std::string& key : revoked_) {
    if (!cluster_.contents().revoked.contains(key)) {
      world_.invariants().ForgetRevocation(key);
    }
  }
}

void RandomDeployments::BeginOutage() {
  constexpr std::array<Bucket::Faults, 4> kFaults = {
      {{.failing_percent = 100}, {.failing_percent = 100}, {.failing_percent = 30}, {.latency = Seconds(2)}}};
  world_.bucket().SetFaults(kFaults[rng_.Below(kFaults.size())]);
  world_.kernel().After(world_.kernel().Between(Seconds(1), Seconds(25)), nullptr,
                        [this] { world_.bucket().Repair(); });
}

void RandomDeployments::Revoke() {
  const Machine* const hub = AnyReadyHub();
  const std::string key = absl::StrCat("revoked-", ++last_number_);
  if (hub == nullptr || !admin_.CreateKey(*hub, key).ok()) {
    return;
  }

  // Without --strict, the command also exits 0 if only the bucket lacks the revocation.
  const Instant began = world_.now();
  absl::StatusOr<v1::Propagation> result = cluster_.RevokeAndReport(*hub, key);
  if (result.ok() && result->has_not_in_bucket()) {
    result->clear_not_in_bucket();
    if (Operator::IsStrictSuccess(result)) {
      world_.invariants().OnStrictRevocation(key, *hub, began, *result);
      revoked_.push_back(key);
    }
  }
}

// ---- 11. Once all nodes have had one file for a minute, what has changed in it is in effect

void RandomDeployments::Settle() {
  world_.Note("history", "the faults end");
  world_.RepairNetwork();
  world_.bucket().Repair();
  RollOut(Course::kCalm);

  const Machines tasks = cluster_.Remaining();
  const auto is_settled = [this](const Machine* task) {
    if (task->control_plane() == nullptr) {  // It has not started yet.
      return false;
    }
    const bool has_agreed = task->IsLeaf() || task->control_plane()->file()->rollout().status().text.empty();
    return task->IsReady() && has_agreed && HasWantedPolicy(*task);
  };
  if (!world_.RunUntil(Seconds(60), [&] { return std::ranges::all_of(tasks, is_settled); }, Ms(500))) {
    const auto found = std::ranges::find_if_not(tasks, is_settled);
    const Machine& task = found == tasks.end() ? *world_.machines().front() : **found;  // An earlier failure counts.
    world_.Fail(absl::StrCat("invariant 11: all nodes have had one file for a minute, but ", task.name(), " has ",
                             absl::StrJoin(DisklessCluster::FieldsOf(task), ",", absl::PairFormatter("="))));
  }
}

bool RandomDeployments::HasWantedPolicy(const Machine& task) const {
  SettingsFile expected = wanted_;
  expected[kEditedField] = kEditedValue;
  return DisklessCluster::FieldsOf(task) == expected;
}

// ---- 12. The cluster becomes healthy without an operator

void RandomDeployments::CheckHealth() {
  if (world_.failed()) {
    return;
  }
  if (!world_.RunUntil(Seconds(240), [this] { return admin_.AllHealthy(); }, Seconds(2))) {
    world_.Fail("invariant 12: the cluster is not healthy: " +
                absl::StrJoin(admin_.Status(*cluster_.Remaining().front()).reasons(), "; "));
  }
  if (!std::ranges::all_of(cluster_.Remaining(), [this](const Machine* task) { return HasWantedPolicy(*task); })) {
    world_.Fail("invariant 11: a node has lost a field of the file");
  }
}

void RandomDeployments::Run() {
  cluster_.invariants().KeepCheckingAfterRestores();
  RollOut(Course::kCalm);
  if (world_.failed()) {
    return;
  }
  cluster_.EditByHand(cluster_.AwaitWriter(), kEditedField, kEditedValue).IgnoreError();  // Settle checks it.
  world_.RunFor(Seconds(2));

  for (uint64_t deployments = 1 + rng_.Below(2); deployments > 0 && !world_.failed(); --deployments) {
    Deploy();
    if (deployments == 1 || rng_.OneIn(3)) {
      Settle();
    }
  }

  // Most of the time of a run would go into the two minutes of silence.
  if (rng_.OneIn(10)) {
    CheckHealth();
  }
}

}  // namespace

void RunRandomDeployments(World& world) {
  RandomDeployments(world).Run();
}

}  // namespace aurora::clustersim
