// aurora-ctl usage limits: what is left of budgets and rate limits.
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <memory>
#include <set>
#include <string>

#include <CLI/CLI.hpp>

#include "shared/base/civil.h"
#include "shared/base/status.h"
#include "shared/policyfile/provisional.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/traffic/budget_bills.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

std::string Amount(Format format, const v1::LimitState& limit, int64_t value) {
  if (limit.unit() != "micro_usd") {
    return std::to_string(value);
  }
  if (format != Format::kCsv) {
    return (limit.max() < 1'000'000 ? ExactDollars : Dollars)(static_cast<double>(value) / 1e6);
  }
  char text[32];
  const bool small = limit.max() < 1'000'000;  // of a budget below a dollar, cents do not say what is left
  std::snprintf(text, sizeof text, small ? "%.6f" : "%.2f", static_cast<double>(value) / 1e6);
  return text;
}

// What is left never falls below 0, so spending beyond the limit is no difference.
void AddBilled(Format format, BudgetBills& bills, const v1::LimitState& budget, Json& row) {
  if (budget.user_path().ends_with("/*") && budget.left() == budget.max()) {
    return;  // It may skip the team's own keys, whose spend is then no difference.
  }
  if (const std::optional<int64_t> billed = bills.Of(budget); billed.has_value()) {
    const int64_t spent = budget.max() - budget.left() - budget.set_aside();
    row["billed"] = Amount(format, budget, *billed);
    row["difference"] = Amount(format, budget, spent - std::min(*billed + budget.imported(), budget.max()));
  }
}

// The amounts of a default are only those of requests that name no person, so its people are listed.
void AddOutlook(Format format, const v1::LimitState& limit, Json& row) {
  constexpr int kNamedMax = 3;
  row["state"] = limit.state();
  if (limit.has_resets_at()) {
    std::string resets;
    AppendRfc3339(resets, limit.resets_at().seconds());
    row["resets"] = resets;
  }
  if (limit.has_forecast()) {
    row["forecast"] = Amount(format, limit, limit.forecast());
  }
  std::string people =
      std::to_string(limit.people_over_budget()) + " over, " + std::to_string(limit.people_near_limit()) + " near:";
  for (int i = 0; i < std::min(limit.people_size(), kNamedMax); ++i) {
    const std::string& path = limit.people(i).user_path();
    row["people"] = people.append(" ").append(path.substr(path.rfind('/') + 1));
  }
}

std::set<std::string> NodesWithMissingUsage(Session& session, const v1::ListLimitsResponse& response,
                                            BudgetBills& bills) {
  if (!policyfile::HasBudget(response)) {
    return {};
  }
  v1::ListNodesResponse members;
  if (!session.Call(v1::ListNodesRequest(), &members).ok()) {
    // A team may not list nodes, but its usage reports name those that do not respond.
    for (const v1::LimitState& limit : response.limits()) {
      if (limit.unit() == "micro_usd") {
        (void)bills.Of(limit);
      }
    }
  }
  std::set<std::string> nodes = policyfile::UnconfirmedMembers(members);
  nodes.insert(bills.absent().begin(), bills.absent().end());
  return nodes;
}

Json RowOfLimit(Format format, const v1::LimitState& limit) {
  const std::string& name = limit.auth_key_name().empty() ? limit.auth_key_id() : limit.auth_key_name();
  Json row = {{"whose", limit.auth_key_id().empty() ? limit.user_path() : "key " + name},
              {"unit", limit.unit() == "micro_usd" ? "USD" : limit.unit()},
              {"window", limit.window()},
              {"max", Amount(format, limit, limit.max())},
              {"left", Amount(format, limit, limit.left())},
              {"set_aside", Amount(format, limit, limit.set_aside())}};
  AddOutlook(format, limit, row);

  if (limit.credit() > 0) {
    row["credit"] = Amount(format, limit, limit.credit());
  }
  if (limit.has_imported()) {
    row["imported"] = Amount(format, limit, limit.imported());
  }
  if (limit.has_time_zone()) {
    row["time_zone"] = limit.time_zone();
  }
  if (!limit.model_budget().empty()) {
    row["model_budget"] = limit.model_budget();
  }
  return row;
}

int UsageLimits(Session& session, const std::string& key, const std::string& person) {
  v1::ListLimitsRequest request;
  request.set_person(person);
  request.set_people(key.empty());
  if (!key.empty()) {
    const absl::StatusOr<std::string> id = KeyReference(session, key);
    if (!id.ok()) {
      return session.Fail(kUsage, Std(id.status().message()));
    }
    request.set_auth_key(*id);
  }
  v1::ListLimitsResponse response;
  if (const grpc::Status status = session.List(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  Json rows = Json::array();
  BudgetBills bills(session, std::time(nullptr));
  for (const v1::LimitState& limit : response.limits()) {
    rows.push_back(RowOfLimit(session.format, limit));
    if (limit.unit() == "micro_usd" && session.format != Format::kJson && session.format != Format::kYaml) {
      AddBilled(session.format, bills, limit, rows.back());
    }
  }
  Json body = protojson::ToJson(response);
  const std::set<std::string> missing = NodesWithMissingUsage(session, response, bills);
  for (const std::string& node : missing) {
    body["warnings"].push_back(policyfile::ProvisionalWarning(node));
  }
  Print(session.out, session.format, body, rows,
        {{"WHOSE", "whose"},
         {"UNIT", "unit"},
         {"WINDOW", "window"},
         {"MAX", "max"},
         {"LEFT", "left"},
         {"SET ASIDE", "set_aside"},
         {"BILLED", "billed"},
         {"DIFFERENCE", "difference"},
         {"CREDIT", "credit"},
         {"MODEL-BUDGET", "model_budget"},
         {"FORECAST", "forecast"},
         {"PEOPLE", "people"},
         {"IMPORTED", "imported"},
         {"TIME-ZONE", "time_zone"},
         {"STATE", "state"},
         {"RESETS", "resets"}});
  for (const std::string& node : missing) {
    session.err << "aurora-ctl: " << policyfile::ProvisionalWarning(node) << "\n";
  }
  if (response.total() > response.limits_size()) {
    session.err << response.limits_size() << " of " << response.total() << " are shown, the most used ones\n";
  }
  return kOk;
}

}  // namespace

void AddLimits(CLI::App& usage, std::function<int(Session&)>& action) {
  const auto key = std::make_shared<std::string>();
  CLI::App* limits = usage.add_subcommand("limits", "Show the cluster-wide usage of budgets and rate limits");
  limits->add_option("--key", *key, "Show every limit that covers this key (name or id)");
  const auto person = std::make_shared<std::string>();
  limits->add_option("--person", *person, "With --key: the limits of this person")->needs("--key");
  limits->callback([&action, key, person] { action = [=](Session& s) { return UsageLimits(s, *key, *person); }; });
}

}  // namespace aurora::ctl
