// DataPlane: a model of one run of a data plane, around the real ledger, its rules for budgets and a real usage log.
// Requests take no time. A leaf counts them directly in its hub's ledger, and serves none without a hub.
// Thread: one. Units: micro-USD.
#pragma once

#include <map>
#include <string>

#include "aurora/v1/budgets.pb.h"
#include "aurora/v1/local.pb.h"
#include "dataplane/limits/calendar/ledger_time.h"
#include "dataplane/limits/driver/hub_use.h"
#include "dataplane/limits/ledger/driver.h"
#include "shared/sqlite/database.h"

namespace aurora::servicesim {

class World;
struct Node;

class DataPlane {
 public:
  DataPlane(World& world, Node& node);

  // A real hub saves every few seconds and rebuilds the rest from its usage rows, so any copy of its disk has all
  // totals.
  void SaveTotals();

  bool CanServe() const;
  // Returns the id of the usage row.
  int64_t Serve(size_t request, int64_t cost);
  void Reprice(int64_t cost);
  absl::StatusOr<std::string> Respond(const v1::DataPlaneCall& call);

  // Tells the ledger which hubs it reaches now.
  void UpdateLinks();
  int64_t Spent();

 private:
  quota::Moment Now();
  DataPlane& Counter() const;
  void Step();
  void StepSoon();
  void Send(const quota::Outbox& out);
  void WriteRow(int64_t id);
  absl::StatusOr<std::string> ConfirmCounts() const;
  absl::Status Reconcile(const v1::BudgetUsage& usage);
  bool AwaitHubs(uint32_t hubs);

  World& world_;
  Node& node_;
  const int64_t started_ms_;
  sqlite::Database log_;
  bool run_begun_ = false;
  quota::Words words_{1};
  quota::Keeper keeper_;
  calendar::LedgerTime time_;
  quota::Index place_ = 0;
  std::map<quota::NodeId, bool> linked_;
  limits::HubUse hub_use_;
};

}  // namespace aurora::servicesim
