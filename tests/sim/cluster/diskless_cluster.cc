#include "tests/sim/cluster/diskless_cluster.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"

namespace aurora::clustersim {

Machines DisklessCluster::StartNodes(size_t count, Settings settings, const SettingsFile& file) {
  settings["AURORA_STORAGE_BUCKET_URL"] = kBucketUrl;
  Machines started;
  while (started.size() < count) {
    started.push_back(&world_.Add(absl::StrCat("n", world_.machines().size() + 1), settings));
    started.back()->SetFile(file);
    started.back()->Start();
  }
  return started;
}

void DisklessCluster::Retire(const Machines& machines) {
  std::ranges::for_each(machines, [](Machine* machine) { machine->Stop(); });
  const auto runs = [](const Machine* one) {
    return one->Runs(Programs::kControlPlane) || one->Runs(Programs::kDataPlane);
  };
  world_.Within(Seconds(90), "the nodes have shut down", [&] { return std::ranges::none_of(machines, runs); });
  std::ranges::for_each(machines, &Machine::Destroy);
}

void DisklessCluster::AwaitReady(const Machines& machines, Duration limit) {
  if (world_.RunUntil(limit, [&] { return std::ranges::all_of(machines, &Machine::IsReady); })) {
    world_.Note("check", "the nodes are ready");
    return;
  }

  std::string failure = absl::StrCat("expected within ", limit.millis(), " ms that the nodes are ready:");
  for (const Machine* const machine : machines) {
    absl::StrAppend(&failure, "\n  ", machine->name(), ": ", machine->WhyUnready());
  }
  world_.Fail(failure);
}

Machine& DisklessCluster::AwaitWriter() {
  const Machines& all = world_.machines();
  const auto writes = [this](const Machine* machine) {
    ControlPlane* const control = machine->control_plane();
    const bool has_claim = control != nullptr && control->uid() == contents().head.claim().node_uid();
    return has_claim && control->bucket() != nullptr && control->bucket()->report().writes;
  };
  world_.Within(Seconds(30), "a hub writes to the bucket", [&] { return std::ranges::any_of(all, writes); });
  const auto found = std::ranges::find_if(all, writes);
  return found == all.end() ? *all.front() : **found;
}

void DisklessCluster::AwaitStored(const Machines& machines, Duration limit) {
  Ledger spent;
  for (const Machine* const machine : machines) {
    spent.Merge(machine->ledger());
  }

  const auto has_stored_keys = [this](const Machine* machine) {
    std::set<std::string> valid = contents().keys;
    std::erase_if(valid, [this](const std::string& key) { return contents().revoked.contains(key); });
    return machine->data_plane() != nullptr && machine->data_plane()->stored_keys() == valid;
  };
  world_.Within(limit, "the bucket is whole, and has the nodes' keys and spending", [&] {
    return contents().is_whole && contents().spending.Covers(spent) && std::ranges::all_of(machines, has_stored_keys);
  });
}

bool DisklessCluster::Revoke(const Machine& at, const std::string& key) {
  const absl::StatusOr<v1::Propagation> result = RevokeAndReport(at, key);
  return result.ok() && !result->has_not_in_bucket();
}

absl::StatusOr<v1::Propagation> DisklessCluster::RevokeAndReport(const Machine& at, const std::string& key) {
  invariants_.OnRevoking(key);
  absl::StatusOr<v1::Propagation> result = admin_.Revoke(at, key);
  if (result.ok() && !result->has_not_in_bucket()) {
    invariants_.OnRevocationStored(key);
  }
  return result;
}

SettingsFile DisklessCluster::FieldsOf(const Machine& machine) {
  SettingsFile fields;
  if (machine.control_plane() != nullptr) {
    machine.InControlPlane([&] { fields = StoredFields(machine.config()); });
  }
  return fields;
}

absl::Status DisklessCluster::EditByHand(const Machine& hub, const std::string& field, const std::string& value) {
  const auto submit = [&](cluster::Cluster& /*cluster*/, const admin::Reply<store::WriteResult>& reply) {
    hub.control_plane()->store().Submit(WriteOfField(field, value), reply);
  };
  return admin_.Call<store::WriteResult>(hub, "apply " + field + "=" + value, submit).status();
}

Machines DisklessCluster::Remaining() const {
  Machines remaining = world_.machines();
  std::erase_if(remaining, std::mem_fn(&Machine::destroyed));
  return remaining;
}

}  // namespace aurora::clustersim
