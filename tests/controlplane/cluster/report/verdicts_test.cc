// The verdicts on a status, on what needs attention, and on single things.
#include <string>
#include <utility>
#include <vector>

#include "controlplane/verdicts/actions.h"
#include "controlplane/verdicts/attention.h"
#include "controlplane/verdicts/key_names.h"
#include "controlplane/verdicts/limits.h"
#include "controlplane/verdicts/outages.h"
#include "controlplane/verdicts/providers.h"
#include "controlplane/verdicts/status.h"
#include "controlplane/verdicts/verdict.h"
#include "shared/base/status.h"
#include "tests/support/test.h"

namespace aurora::verdicts {
namespace {

using faults::Code;
using Words = std::vector<std::string>;

Words CodesOf(const Verdicts& faults) {
  Words codes;
  for (const v1::Verdict& fault : faults) {
    codes.push_back(fault.code());
  }
  return codes;
}

v1::GetNodeStatusResponse StatusWith(const faults::Faults& of_cluster, const faults::Faults& own = {}) {
  v1::GetNodeStatusResponse status;
  status.set_node_id("n1");
  status.set_cluster_enabled(true);
  for (const faults::Fault& fault : of_cluster) {
    AddFault(fault, *status.mutable_cluster());
  }
  for (const faults::Fault& fault : own) {
    AddFault(fault, status);
  }
  JudgeCluster(*status.mutable_cluster());
  JudgeNode(status);
  return status;
}

TEST_CASE("every fault of a status has advice, and reaches the node's status and the Overview unchanged") {
  for (const faults::Info& info : faults::All().first(std::to_underlying(Code::kProviderOutage))) {
    CAPTURE(info.name);
    const v1::GetNodeStatusResponse status = StatusWith({{info.code, "why"}});
    const v1::GetAttentionResponse attention = JudgeAttention(status, {});
    const bool degrades = info.listed == faults::Listed::kReasons;

    REQUIRE(CodesOf(attention.faults()) == Words{std::string(info.name)});
    CHECK(attention.faults(0).SerializeAsString() == status.cluster().faults(0).SerializeAsString());
    CHECK_FALSE(attention.faults(0).advice().empty());
    CHECK(status.cluster().reasons_size() == (degrades ? 1 : 0));
    CHECK(status.cluster().warnings_size() == (info.listed == faults::Listed::kWarnings ? 1 : 0));
    CHECK(status.verdict().code() == status.cluster().verdict().code());
    CHECK((status.verdict().code() == "healthy") == !degrades);
    CHECK((attention.verdict().code() == status.verdict().code()) == degrades);
    CHECK((attention.verdict().code() == "all_clear") == (info.severity == Severity::kInfo));
  }
}

TEST_CASE("the worst fault comes first, and one that the node and its cluster both report appears once") {
  const v1::GetNodeStatusResponse status =
      StatusWith({{Code::kNodeCordoned, "n2 is cordoned"}, {Code::kNodeProblem, "n1: policy store: full"}},
                 {{Code::kSettingsWarning, "weak key"}, {Code::kStoreUnavailable, "policy store: full"}});
  CHECK(CodesOf(status.faults()) == Words{"store_unavailable", "node_cordoned", "settings_warning"});
}

TEST_CASE("the texts of a hub of 0.6.0 become faults") {
  v1::GetClusterStatusResponse status;
  status.set_state("no_leader");
  status.add_reasons("voter n2 is not connected");
  AdoptTexts(status);
  JudgeCluster(status);
  CHECK(status.verdict().code() == "nobody_served");
  CHECK(CodesOf(status.faults()) == Words{"nobody_served", "node_problem"});
}

TEST_CASE("nothing is all clear while a report or a node's part of it is missing") {
  TrafficReports reports;
  SECTION("a report has failed") {
    reports.budgets = Unavailable("the data plane does not respond");
  }
  SECTION("a node has not responded") {
    v1::GetUsageSummaryResponse usage;
    usage.add_nodes()->set_error("timeout");
    reports.outages = usage;
  }
  SECTION("a budget has no state") {
    v1::ListLimitsResponse limits;
    limits.add_limits()->set_unit("micro_usd");
    reports.budgets = limits;
  }
  const v1::GetAttentionResponse attention = JudgeAttention(StatusWith({}), reports);
  CHECK(attention.verdict().severity() == "unknown");
  CHECK(CodesOf(attention.faults()) == Words{"not_checked"});
}

v1::LimitState BudgetIn(const std::string& state, double used) {
  v1::LimitState budget;
  budget.set_unit("micro_usd");
  budget.set_window("day");
  budget.set_auth_key_id("7f3a");
  budget.set_auth_key_name("ci");
  budget.set_state(state);
  budget.set_used(used);
  *budget.mutable_verdict() = JudgeLimit(budget);
  return budget;
}

TEST_CASE("a budget that rejects requests comes before one that is more used, and is named by its key's name") {
  v1::ListLimitsResponse limits;
  *limits.add_limits() = BudgetIn("ok", 0.7);
  *limits.add_limits() = BudgetIn("near_limit", 0.9);
  *limits.add_limits() = BudgetIn("rejecting", 0.57);
  SortByVerdict(limits);
  CHECK(limits.limits(0).verdict().severity() == "critical");

  TrafficReports reports;
  reports.budgets = limits;
  const v1::GetAttentionResponse attention = JudgeAttention(std::nullopt, reports);
  REQUIRE(CodesOf(attention.faults()) == Words{"budgets_rejecting", "budgets_near_limit"});
  CHECK(attention.faults(1).reason() == "key ci (per day, 90%)");
}

TEST_CASE("a budget runs out at a time of its own zone") {
  v1::LimitState budget = BudgetIn("ok", 0.5);
  budget.set_time_zone("Asia/Tokyo");
  budget.mutable_exhausted_at()->set_seconds(1'798'733'100);  // 2026-12-31T16:05:00Z
  CHECK(JudgeLimit(budget).title() == "Runs out at 01:05 Asia/Tokyo");
  budget.set_window("month");
  CHECK(JudgeLimit(budget).title() == "Runs out on 1 Jan");
}

TEST_CASE("a provider has an outage if it fails five requests of a team, and a fifth of them") {
  const auto [requests, failed, is_outage] =
      GENERATE(table<int, int, bool>({{4, 4, false}, {5, 5, true}, {25, 5, true}, {26, 5, false}}));
  v1::GetUsageSummaryResponse usage;
  v1::UsageGroup& group = *usage.add_groups();
  group.add_values("openai");
  group.add_values("/sales");
  group.set_requests(requests);
  group.set_provider_errors(failed);
  TrafficReports reports;
  reports.outages = usage;
  CHECK(CodesOf(JudgeAttention(std::nullopt, reports).faults()) == (is_outage ? Words{"provider_outage"} : Words()));
}

TEST_CASE("a provider's cause decides its verdict before its health does") {
  v1::ProviderStatus provider;
  provider.set_enabled(true);
  provider.set_health("healthy");
  CHECK(JudgeProvider(provider).severity() == "ok");
  provider.set_cause("credential_rejected");
  CHECK(JudgeProvider(provider).severity() == "critical");
  provider.set_cause("rate_limited");
  CHECK(JudgeProvider(provider).severity() == "warning");
}

TEST_CASE("the share of an outage refers to the requests that were served, and is rounded up") {
  v1::RehearseOutageResponse rehearsal;
  rehearsal.set_requests(20'000);
  rehearsal.set_failed_anyway(10'000);
  for (const int failed : {0, 1, 3700, 10'000}) {
    rehearsal.add_outages()->set_failed(failed);
  }
  JudgeOutages(rehearsal);
  Words titles;
  for (const v1::Outage& outage : rehearsal.outages()) {
    titles.push_back(outage.verdict().title());
  }
  CHECK(titles == Words{"None fail", "0.1% fail", "37.0% fail", "100% fail"});
}

// The actions of n2, which follows n1. A blocked one is in parentheses.
Words ActionsOfFollower(const std::string& mode, const v1::ClusterNode& changes = {}) {
  v1::GetFailoverStatusResponse failover;
  failover.set_failover_mode(mode);
  v1::ListNodesResponse members;
  for (const char* const id : {"n1", "n2"}) {
    v1::ClusterNode& node = *members.add_nodes();
    node.set_node_id(id);
    node.set_status("alive");
    node.set_data_plane("up");
    node.set_is_leader(members.nodes_size() == 1);
  }
  members.mutable_nodes(1)->MergeFrom(changes);
  JudgeMembers(failover, members);

  Words names;
  for (const v1::ClusterAction& action : members.nodes(1).actions()) {
    names.push_back(action.blocked().empty() ? action.name() : "(" + action.name() + ")");
  }
  return names;
}

TEST_CASE("a node has the actions of its mode and its state") {
  CHECK(ActionsOfFollower("active_passive") == Words{"make_leader", "drain"});
  CHECK(ActionsOfFollower("active_active") == Words{"make_leader", "cordon"});
  CHECK(ActionsOfFollower("single_node") == Words{"cordon"});

  v1::ClusterNode node;
  node.set_data_plane("down");
  CHECK(ActionsOfFollower("active_active", node) == Words{"(make_leader)", "(cordon)"});
  node.set_role("leaf");
  node.set_cordoned(true);
  CHECK(ActionsOfFollower("active_active", node) == Words{"uncordon"});
  CHECK(ActionsOfFollower("active_passive", node).empty());
  node.set_status("failed");
  CHECK(ActionsOfFollower("active_active", node) == Words{"remove"});
}

TEST_CASE("a drain or an undrain that changes nothing says so") {
  CHECK(DrainResult({.node_id = "n1", .exclusive = true, .can_lead = true}).severity() == "ok");
  CHECK(DrainResult({.node_id = "n1", .can_lead = true}).severity() == "warning");
  CHECK(DrainResult({.node_id = "n1"}).code() == "unchanged");
  CHECK(UndrainResult({.node_id = "n1", .can_lead = true}).code() == "unchanged");
  CHECK_FALSE(CheckUndrain({.node_id = "n1", .can_lead = true, .cordoned = true}).ok());
}

TEST_CASE("the id of a key gets its name, except in a command") {
  const NameOfKey name_of = [](const std::string& id) { return id == "7f3a" || id == "ci" ? "ci" : ""; };
  CHECK(WithKeyNames("Budget key:7f3a@month: used up", name_of) == "Budget key:7f3a@month (ci): used up");
  CHECK(WithKeyNames("AuthKey 7f3a: x. Affected: key 7f3a.", name_of) ==
        "AuthKey 7f3a (ci): x. Affected: key 7f3a (ci).");
  for (const char* const same : {"", "key ci and  key 9", "run `set key:7f3a@day 5` now", "key: key:@ ... key "}) {
    CHECK(WithKeyNames(same, name_of) == same);
  }
}

}  // namespace
}  // namespace aurora::verdicts
