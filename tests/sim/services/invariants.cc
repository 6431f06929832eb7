#include "tests/sim/services/invariants.h"

#include "absl/strings/str_cat.h"
#include "controlplane/admin/usage/summary.h"
#include "shared/schema/sums_db.h"

namespace aurora::servicesim {
namespace {

// The report covers all dates that a wrong clock can give a request.
traffic::Report ReportOf(Node& hub) {
  v1::GetUsageSummaryRequest request;
  request.set_group_by("user_path");
  request.mutable_since()->set_seconds(kEpochMs / 1000 - 100 * sums::kDayS);
  request.mutable_until()->set_seconds(kEpochMs / 1000 + 100 * sums::kDayS);

  admin::UsageKeeper::SharedReport report;
  hub.control->services().usage().Summarize(request, {.latencies = false},
                                            [&report](const auto& computed) { report = computed.value(); });
  while (report == nullptr) {
    hub.scheduler.Run(10);
  }
  return *report;
}

std::string CheckMoney(const Truth& truth, Node& hub) {
  traffic::Report report = ReportOf(hub);
  const int64_t served = std::ranges::count(truth.requests, false, &Truth::Request::lost);
  int64_t bill = 0;

  for (size_t i = 0; i < truth.requests.size(); ++i) {
    const Truth::Request& request = truth.requests[i];
    const sums::Sums& reported = report.groups[{PathOf(i)}];
    const int64_t count = reported[sums::kRequests];
    const int64_t cost = reported[sums::kCostNanoUsd] / 1000;
    if (count > 1 || (count == 0 && !request.lost)) {
      return absl::StrCat("usage: ", hub.id, " reports ", report.total[sums::kRequests], " of ", served,
                          " requests, and ", PathOf(i), " ", count, " times");
    }
    if (count == 1 && (cost < request.cost_min || cost > request.cost_max)) {
      return absl::StrCat("price: ", hub.id, " bills ", cost, " instead of ", request.cost_max, " for ", PathOf(i));
    }
    bill += request.misdated ? 0 : cost;
  }

  const int64_t spent = hub.data->Spent();
  if (!truth.budget.empty() && (spent < bill || spent > bill + truth.excess_max)) {
    return absl::StrCat("budget: ", hub.id, " has ", spent, " spent for a bill of ", bill);
  }
  return "";
}

std::string CheckUsageCopies(const Truth& truth, const Node& hub, const Copies& copies) {
  for (size_t i = 0; i < truth.requests.size(); ++i) {
    if (!truth.requests[i].lost && !copies.Has(truth.requests[i])) {
      return absl::StrCat("copies: ", hub.id, " lacks ", PathOf(i));
    }
  }
  return "";
}

std::string CheckCopies(World& world) {
  std::map<std::string, size_t> holders;
  for (const Node& hub : world.hubs()) {
    Copies copies;
    copies.AddFrom(hub);
    if (std::string violation = CheckUsageCopies(world.truth, hub, copies); !violation.empty()) {
      return violation;
    }
    for (const std::string& id : copies.audit_entries) {
      ++holders[id];
    }
  }

  for (const auto& [id, uid] : world.truth.audit_entries) {
    // Hubs pass on only the logs of nodes that are gone. What a restored node has lost stays where it was copied.
    size_t wanted = world.hubs().size();
    if (const auto author = std::ranges::find(world.nodes, uid, &Node::uid); author != world.nodes.end()) {
      wanted = author->restored ? 1 : wanted - 1;
    }
    if (holders[id] < wanted) {
      return absl::StrCat("audit: ", id, " has ", holders[id], " of ", wanted, " copies");
    }
  }
  return "";
}

std::string CheckAtRest(World& world) {
  const Truth& truth = world.truth;
  const size_t bad_changes = truth.broken_ms == INT64_MAX ? 0 : 1;
  if (truth.reverted_ms.size() < bad_changes || truth.reverted_ms.size() > bad_changes * truth.reverts_max) {
    return absl::StrCat("revert: it happened ", truth.reverted_ms.size(), " times");
  }

  if (std::string violation = CheckCopies(world); !violation.empty()) {
    return violation;
  }
  for (Node& hub : world.hubs()) {
    if (std::string violation = CheckMoney(truth, hub); !violation.empty()) {
      return violation;
    }
  }
  return "";
}

}  // namespace

void Copies::AddFrom(const Node& hub) {
  if (auto db = schema::OpenSumsForRead((hub.folder / "usage_sums.db").string()); db.ok()) {
    const std::vector<traffic::Block> blocks = traffic::FindBlocks(*db, "day > ?1", 0).value();
    for (const traffic::Block& block : blocks) {
      traffic::AddSpans(block.header, &usage);
    }
  }

  if (const std::filesystem::path path = hub.folder / "audit_copies.db"; std::filesystem::exists(path)) {
    sqlite::Database db = sqlite::Database::Open(path.string(), {}).value();
    sqlite::Statement entries = db.Prepare("SELECT id FROM entry").value();
    while (entries.Step().value()) {
      audit_entries.emplace(entries.Text(0));
    }
  }
}

bool Copies::Has(const Truth::Request& request) const {
  const auto rows = usage.find(request.node_id);
  return rows != usage.end() && rows->second.Contains(request.row_id);
}

std::string CheckDuringFaults(World& world, Node& hub) {
  if (!*hub.alive) {
    return "";
  }
  Copies held;
  held.AddFrom(hub);
  traffic::Report report = ReportOf(hub);

  for (size_t i = 0; i < world.truth.requests.size(); ++i) {
    const Truth::Request& request = world.truth.requests[i];
    const int64_t count = report.groups[{PathOf(i)}][sums::kRequests];
    if (count > 1 || (count == 0 && !request.lost && held.Has(request))) {
      return absl::StrCat("report: ", hub.id, " has ", PathOf(i), " ", count, " times");
    }
  }
  return "";
}

std::string HealAndCheck(World& world) {
  world.Heal();

  std::string violation;
  for (int round = 0; round < 24; ++round) {
    world.scheduler.Run(5000);
    violation = CheckAtRest(world);
    if (violation.empty()) {
      break;
    }
  }
  return violation;
}

}  // namespace aurora::servicesim
