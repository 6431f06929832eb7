// DisklessCluster: nodes that have a bucket and no seeds, under constant spending, with the steps that scenarios and
// random histories share. Thread: one. Errors: a step that does not succeed fails the World.
// Requires: the world does not run after its end.
#pragma once

#include <cstddef>
#include <string>

#include "tests/sim/cluster/bucket_invariants.h"
#include "tests/sim/cluster/operator.h"

namespace aurora::clustersim {

inline constexpr const char* kBucketUrl = "s3://simulated/cluster";

class DisklessCluster {
 public:
  DisklessCluster(World& world, Operator& admin) : world_(world), admin_(admin) {}

  // Starts empty nodes together, each with a new name and a new address.
  Machines StartNodes(size_t count, Settings settings = {}, const SettingsFile& file = {});
  // Sends SIGTERM to all of them, and destroys them once they have ended.
  void Retire(const Machines& machines);
  void AwaitReady(const Machines& machines, Duration limit);
  // Waits for the hub that writes to the bucket. If there is none, it returns any machine.
  Machine& AwaitWriter();
  // Waits until the bucket is whole, and has the keys of these nodes and what they have spent so far.
  void AwaitStored(const Machines& machines, Duration limit);
  // Revokes the key, and returns true if the response says that the bucket has the revocation.
  bool Revoke(const Machine& at, const std::string& key);
  absl::StatusOr<v1::Propagation> RevokeAndReport(const Machine& at, const std::string& key);
  // Returns the fields of settings files that are in effect on a node, or none if its control plane does not run.
  static SettingsFile FieldsOf(const Machine& machine);
  absl::Status EditByHand(const Machine& hub, const std::string& field, const std::string& value);

  // Returns the machines that are not destroyed.
  Machines Remaining() const;
  const BucketContents& contents() const { return invariants_.contents(); }
  const Spending& spending() const { return spending_; }
  BucketInvariants& invariants() { return invariants_; }

 private:
  World& world_;
  Operator& admin_;
  Spending spending_{world_};
  BucketInvariants invariants_{world_, spending_};
};

}  // namespace aurora::clustersim
