// BucketInvariants: what every history with a bucket must keep. They read the bucket after each change.
// Source: docs/internals/testing.md#the-simulator-of-the-cluster, which numbers them. Thread: one.
// Errors: a violation fails the World. Requires: the world does not run after their end.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "tests/sim/cluster/spending.h"

namespace aurora::clustersim {

// What an empty node would find in the bucket.
struct BucketContents {
  v1::BucketHead head;
  bool is_whole = false;  // The head is there and complete, and so are all parts that it names.
  std::set<std::string> lost_parts;
  std::set<std::string> keys;  // including the revoked ones
  std::set<std::string> revoked;
  Ledger spending;
};

class BucketInvariants {
 public:
  BucketInvariants(World& world, const Spending& spending);

  const BucketContents& contents() const { return contents_; }

  // These two report a command before it is sent, and its success when its response has no warning about the bucket.
  void OnRevoking(const std::string& key);
  void OnRevocationStored(const std::string& key);
  // For histories in which all nodes reach the bucket alike, so that no hub runs beside a restore.
  void KeepCheckingAfterRestores() { excuses_restores_ = false; }
  // The machine is going to run another cluster, without the bucket.
  void Exempt(const Machine& machine) { exempt_ = &machine; }
  // The next write by another cluster is no violation.
  void ExpectNewClusterToYield() { expects_yield_ = true; }

 private:
  // A node that has not been ready with its present disk yet.
  struct Newcomer {
    Instant joined = Instant::Never();
    bool is_checked = false;
    BucketContents owed;  // what the bucket had when the disk was created
  };

  void OnChange(Bucket::Author author);
  void CheckNothingLost(const BucketContents& before);
  void NoteRestore(const v1::BucketClaim& claim);
  void Review();
  void CheckNewcomer(const Machine& machine, const BucketContents& owed);

  World& world_;
  const Spending& spending_;
  BucketContents contents_;
  Instant last_intrusion_;
  bool excuses_restores_ = true;
  bool expects_yield_ = false;
  const Machine* exempt_ = nullptr;
  std::map<std::string, Instant> revoking_;  // by key
  std::map<uint32_t, Newcomer> newcomers_;   // by the indexes of hosts
};

}  // namespace aurora::clustersim
