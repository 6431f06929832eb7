#include "tests/sim/cluster/invariants.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "controlplane/cluster/node_db/new_cluster_marks.h"
#include "tests/sim/cluster/world.h"

namespace aurora::clustersim {
namespace {

constexpr Duration kReviewEvery = Ms(250);
constexpr uint64_t kReviewsPerStatus = 8;
constexpr Duration kHealthyMeansAgreement = Seconds(30);
constexpr Duration kWriteArrivesWithin = Seconds(10);
// A hub that starts alone serves after 20 s, and a connection that was cut may be replaced just as late.
constexpr Duration kRecoveryBound = Seconds(25);
// Two stand-ins that have been separated may both continue until their connection is back.
constexpr Duration kStandInsMeetWithin = kRecoveryBound;
// A stand-in serves beside a new leader until it hears of that one.
constexpr Duration kStandInYieldsWithin = Ms(500);

// The manual's longest time until another node takes the traffic of one that is lost.
Duration TakeoverBound(const config::Cluster& settings) {
  if (settings.failover_mode != config::FailoverMode::kActivePassive) {
    return Seconds(11);  // A passive region or a cordoned node that has lost its control plane needs the longest.
  }
  return settings.AllowsStandIn() ? Seconds(8) : Seconds(4);
}

// A gate stays open for a while after its control plane has died.
bool IsExclusive(const Machine& machine) {
  return (machine.Runs(Programs::kControlPlane) || machine.Runs(Programs::kDataPlane)) &&
         machine.config().cluster.failover_mode == config::FailoverMode::kActivePassive;
}

bool WorksAsVoter(const Machine& machine) {
  return machine.control_plane() != nullptr && !machine.control_plane()->stopping() && !machine.host().disk_stalled;
}

}  // namespace

void Invariants::Start() {
  world_.kernel().after_event = [this](const Process& process) { AfterEvent(process); };
  Review();
}

void Invariants::OnChange(Change change) {
  last_change_ = world_.now();
  Duration bound = change == Change::kRecovery ? kRecoveryBound : Duration();
  for (const Machine* const machine : world_.machines()) {
    if (machine->Runs(Programs::kDataPlane)) {
      bound = std::max(bound, TakeoverBound(machine->config().cluster));
      break;
    }
  }
  traffic_due_ = std::max(traffic_due_, world_.now() + bound);
}

void Invariants::OnWrite(const std::string& key) {
  written_[key] = world_.now();
}

void Invariants::OnStrictRevocation(const std::string& key, const Machine& at, Instant began,
                                    const v1::Propagation& result) {
  Revocation revocation{.key = key, .excused = removed_, .at = began};
  for (const v1::LeftNodes* const mentioned : {&result.left(), &result.removed()}) {
    revocation.excused.insert(mentioned->node_ids().begin(), mentioned->node_ids().end());
  }
  for (const Machine* const machine : world_.machines()) {
    // A write says nothing about the nodes of another cluster, or about those that a bucket's cluster has forgotten.
    const bool is_forgotten = !at.config().storage.bucket_url.empty() && machine->LeftFor() >= Seconds(115);
    if (machine->LastClusterId() != at.ClusterId() || is_forgotten) {
      revocation.excused.insert(machine->name());
    }
  }
  revocations_.push_back(std::move(revocation));

  for (const Machine* const machine : world_.machines()) {
    CheckRevocations(*machine);
  }
}

void Invariants::ForgetRevocation(const std::string& key) {
  std::erase_if(revocations_, [&key](const Revocation& revocation) { return revocation.key == key; });
}

void Invariants::AfterEvent(const Process& process) {
  const Machine& machine = *world_.machines()[process.host->index];
  if (process.program[0] == 'd') {
    CheckRevocations(machine);
  } else if (IsExclusive(machine) && (machine.HoldsLease() || machine.StandsIn())) {
    CheckGates();
  }
}

void Invariants::Review() {
  world_.kernel().After(kReviewEvery, nullptr, [this] { Review(); });
  for (const Machine* const machine : world_.machines()) {
    if (!machine->Runs(Programs::kControlPlane)) {
      drained_.erase(machine->name());
    }
  }
  if (!world_.network().IsWhole()) {
    last_network_fault_ = world_.now();
  }
  CheckBalancer();
  if (!asks_for_status_ || ++reviews_ % kReviewsPerStatus != 0) {
    return;
  }

  for (const Machine* const machine : world_.machines()) {
    if (machine->control_plane() != nullptr) {
      AskForStatus(*machine);
    } else if (machine->Runs(Programs::kControlPlane) || machine->Runs(Programs::kDataPlane)) {
      last_unhealthy_ = world_.now();  // `aurora-ctl status` fails on this node.
    }
  }
  if (HealthyFor() >= kHealthyMeansAgreement) {
    CheckAgreement("invariant 1: every node has been healthy for 30 s");
  }
}

void Invariants::AskForStatus(const Machine& machine) {
  // Members that a restore has left out learn only through the bucket that there are other nodes.
  if (const BucketService* bucket = machine.control_plane()->bucket();
      bucket != nullptr && !bucket->Warning().empty()) {
    last_unhealthy_ = world_.now();
  }

  machine.InControlPlane([&] {
    cluster::Cluster& cluster = machine.control_plane()->cluster();
    cluster.Status([this](const absl::StatusOr<v1::GetClusterStatusResponse>& status) {
      if (!status.ok() || status->state() != "healthy") {
        last_unhealthy_ = world_.now();
      }
      if (status.ok()) {
        CheckPortWarnings(*status);
      }
    });
    if (IsExclusive(machine)) {
      cluster.FailoverStatus([this, &machine](absl::StatusOr<v1::GetFailoverStatusResponse> status) {
        elections_[machine.name()] = std::move(status).value_or(v1::GetFailoverStatusResponse());
      });
    }
  });
}

Duration Invariants::HealthyFor() const {
  return world_.now() - std::max(last_unhealthy_, last_change_);
}

// ---- 1. A healthy cluster is one cluster with one policy

void Invariants::CheckAgreement(const std::string& because) {
  const Machine* member = nullptr;
  const Machine* ready = nullptr;
  for (const Machine* const machine : world_.machines()) {
    if (machine->control_plane() == nullptr) {
      continue;
    }
    member = member == nullptr ? machine : member;
    if (machine->ClusterId() != member->ClusterId()) {
      world_.Fail(absl::StrCat(because, ", but ", member->name(), " and ", machine->name(), " are in two clusters"));
    }
    if (!machine->IsReady()) {
      continue;
    }

    ready = ready == nullptr ? machine : ready;
    std::vector<std::string> differing;
    std::ranges::set_symmetric_difference(ready->data_plane()->stored_keys(), machine->data_plane()->stored_keys(),
                                          std::back_inserter(differing));
    for (const std::string& key : differing) {
      if (world_.now() - written_[key] >= kWriteArrivesWithin) {
        world_.Fail(absl::StrCat(because, ", but ", ready->name(), " and ", machine->name(), " disagree on ", key));
      }
    }
  }
}

// ---- 2. A strict revocation holds everywhere

void Invariants::CheckRevocations(const Machine& machine) {
  if (!checks_revocations_) {
    return;
  }
  for (const Revocation& revocation : revocations_) {
    // A new disk may get the key from an excused node.
    const bool may_have_copied = !revocation.excused.empty() && machine.joined() >= revocation.at;
    if (machine.Accepts(revocation.key) && !revocation.excused.contains(machine.name()) && !may_have_copied) {
      world_.Fail(absl::StrCat("invariant 2: ", machine.name(), " accepts ", revocation.key,
                               ", whose strict revocation has succeeded"));
    }
  }
}

// ---- 3. Only one node is active, unless the settings allow more

void Invariants::CheckGates() {
  std::map<std::string, const Machine*> active;  // by cluster id, because two clusters know nothing of each other
  for (const Machine* const machine : world_.machines()) {
    if (!IsExclusive(*machine) || !(machine->HoldsLease() || machine->StandsIn())) {
      continue;
    }
    const auto [first, is_first] = active.emplace(machine->LastClusterId(), machine);
    if (is_first) {
      continue;
    }

    const Machine& other = *first->second;
    const std::string both = "invariant 3: " + other.name() + " and " + machine->name();
    const bool separated = !world_.network().IsWhole() || world_.now() - last_change_ < kStandInsMeetWithin;
    if (machine->HoldsLease() && other.HoldsLease()) {
      world_.Fail(both + " both hold the lease");
    } else if (!machine->config().cluster.AllowsStandIn() || !other.config().cluster.AllowsStandIn()) {
      world_.Fail(both + " are active, although one of them allows no stand-in");
    } else if (!separated && world_.now() - last_single_ > kStandInYieldsWithin) {
      world_.Fail(both + " are active, although they can reach each other");
    }
    return;
  }
  last_single_ = world_.now();
}

// ---- 4. The balancer has a node while one could serve

void Invariants::CheckBalancer() {
  if (std::ranges::any_of(world_.machines(), &Machine::TakesTraffic)) {
    last_traffic_ = world_.now();
    return;
  }

  // A lease may also move without a new fault, which leaves a short gap. On a faulty network it may be lost again and
  // again, and each time a stand-in waits again.
  const Duration gap = world_.network().IsWhole() ? Seconds(4) : Seconds(8);
  if (world_.now() > traffic_due_ && world_.now() - last_traffic_ > gap) {
    if (const std::string node = NodeThatCouldServe(); !node.empty()) {
      world_.Fail(absl::StrCat("invariant 4: no node has taken traffic for ", (world_.now() - last_traffic_).millis(),
                               " ms, although ", node, " could; its /traffic returns ",
                               world_[node].Probe("/traffic").body));
    }
  }
}

std::string Invariants::NodeThatCouldServe() const {
  const auto allows_stand_in = [](const Machine* machine) { return machine->config().cluster.AllowsStandIn(); };
  for (const Machine* const machine : world_.machines()) {
    const DataPlane* const data_plane = machine->data_plane();
    if (data_plane == nullptr || data_plane->draining() || machine->host().disk_stalled ||
        machine->config().cluster.stale_policy == config::StalePolicy::kRefuse) {
      continue;
    }
    const bool is_member = machine->control_plane() != nullptr && !machine->ClusterId().empty();
    const bool has_policy = data_plane->has_been_ready() || (is_member && machine->has_served_from_disk());
    if (!has_policy || identity::ReadNewClusterMarks(machine->config().storage.state_dir).MustStop()) {
      continue;
    }
    if (machine->config().cluster.failover_mode != config::FailoverMode::kActivePassive) {
      return machine->name();
    }

    const bool may_stand_in = !machine->IsLeaf() && std::ranges::all_of(world_.machines(), allows_stand_in);
    if (WorksAsVoter(*machine) && !drained_.contains(machine->name()) && (may_stand_in || HasQuorum(*machine))) {
      return machine->name();
    }
  }
  return "";
}

// Returns true if the node votes, and all working voters agree on the voters, are a majority and reach each other.
bool Invariants::HasQuorum(const Machine& machine) const {
  const auto own = elections_.find(machine.name());
  if (own == elections_.end()) {
    return false;
  }

  Machines working;
  for (const v1::Voter& voter : own->second.voters()) {
    for (Machine* const other : world_.machines()) {
      if (WorksAsVoter(*other) && other->control_plane()->uid() == voter.node_uid()) {
        working.push_back(other);
      }
    }
  }
  const auto fits = [&](const Machine* one) {
    const auto theirs = elections_.find(one->name());
    const auto reaches = [&](const Machine* other) { return world_.network().IsWhole(one->host(), other->host()); };
    return theirs != elections_.end() && theirs->second.config() == own->second.config() &&
           std::ranges::all_of(working, reaches);
  };
  return std::ranges::count(working, &machine) > 0 && std::ssize(working) >= own->second.quorum() &&
         std::ranges::all_of(working, fits);
}

// ---- 6. Only a fault of the network is reported as a closed port

void Invariants::CheckPortWarnings(const v1::GetClusterStatusResponse& status) {
  for (const std::string& warning : status.warnings()) {
    if (absl::StrContains(warning, "open TCP port") && world_.now() - last_network_fault_ > kRecoveryBound) {
      world_.Fail("invariant 6: the network is whole, but a warning says: " + warning);
    }
  }
}

}  // namespace aurora::clustersim
