// Node: one gateway, which is the data plane's real Worker on the simulated Kernel. Its usage records go into the
// History. Thread: one. Always: this is the only part of the simulator that sees more of the gateway than its sockets.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/filter/step_list.h"
#include "dataplane/objects/registry/ledger.h"
#include "dataplane/routing/detours/detours.h"
#include "tests/sim/connection/history.h"

namespace aurora::connsim {

class Limits;

class Node {
 public:
  // `limits`: null if none are counted. `sick`: null unless the scenario's Sickness applies to this node.
  Node(History& history, uint64_t seed, bool passive, Limits* limits, detours::Observer* sick = nullptr);
  ~Node();

  // Takes the place of the guardrails and of the control plane. It must precede the first policy.
  void Connect(steps::StepSource& steps, objects::Ledger& ledger);

  // All of these do nothing after Shutdown.
  void Publish(std::shared_ptr<const model::Snapshot> snapshot);
  void PublishDetours(std::shared_ptr<const detours::Table> table);
  void Drain();
  void Shutdown();
  // For a passive node.
  void LearnLeader();
  void TakeOver();
  void StepDown();

  size_t budget_used() const;
  // What a node without clients must not have; "": nothing.
  std::string Leftovers() const;

 private:
  struct Parts;
  void Record(const model::UsageRecord& record);

  History& history_;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace aurora::connsim
