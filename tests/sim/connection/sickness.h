// SickNode: makes the second node one that cannot connect to some providers, and stands in for its reach::Monitor.
// Thread: one. Lifetime: it must outlive the node and the events of the Kernel.
#pragma once

#include <memory>
#include <string>

#include "dataplane/routing/detours/detours.h"
#include "tests/sim/connection/history.h"
#include "tests/sim/connection/node.h"

namespace aurora::connsim {

class SickNode final : public detours::Observer {
 public:
  explicit SickNode(History& history) : history_(history), plan_(history.scenario.sickness) {}

  void Start(Node& node);
  // Returns the same policy, in which the lost providers have a port that accepts no connection.
  std::shared_ptr<const model::Snapshot> CutOff(const model::Snapshot& snapshot) const;

 private:
  void Suspect(std::string_view provider) override;
  void Used(std::string_view /*provider*/) override {}
  void Forwarded() override { ++history_.detours; }
  void CannotConnect(std::string_view /*node_id*/) override {}
  void PublishTable(bool probed);

  History& history_;
  const Sickness& plan_;
  Node* node_ = nullptr;
};

// Returns what is wrong if the request has failed only because its node is sick.
std::string CheckDetour(const History& history, const Request& request);

}  // namespace aurora::connsim
