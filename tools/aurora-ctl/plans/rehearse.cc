#include "tools/aurora-ctl/plans/rehearse.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/verdicts/outages.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/flags.h"
#include "tools/aurora-ctl/plans/text.h"

namespace aurora::ctl {
namespace {

struct RehearseFlags {
  std::vector<std::string> providers;
  std::vector<std::string> models;
  std::vector<std::string> nodes;
  std::vector<std::string> zones;
  std::vector<std::string> regions;
  std::vector<std::string> only;
};

std::string OutageName(const v1::Outage& outage) {
  const std::string name = outage.kind() == "several" ? outage.name() : outage.kind() + " " + outage.name();
  return outage.similar() == 0 ? name : absl::StrCat(name, " (one of ", outage.similar() + 1, " leaves)");
}

std::string CostChange(double usd) {
  return "about " + Dollars(std::abs(usd)) + (usd < 0 ? " less" : " more");
}

void PrintNodes(std::ostream& out, const v1::OutageNodes& nodes) {
  PlanLine(out, "  Nodes: ", nodes.summary(), ".");
  if (!nodes.remedy().empty()) {
    PlanLine(out, "    remedy: ", nodes.remedy());
  }
  if (nodes.serving() == 0) {
    return;
  }
  if (nodes.interrupted_requests() > 0) {
    PlanLine(out, "  About ", nodes.interrupted_requests(),
             " running requests would be cut. They do not count as failed.");
  }
  if (nodes.limits_percent() >= 100) {
    PlanLine(out, "  No limit shrinks.");
    return;
  }
  const std::string until = nodes.limits_seconds() < 0 ? "until the nodes return or are removed"
                                                       : absl::StrCat("for ", nodes.limits_seconds(), " s");
  PlanLine(out, "  Each rate limit, and what is left of each budget, shrinks to ", nodes.limits_percent(), " % ", until,
           ".");
}

void PrintFinding(std::ostream& out, const v1::OutageFinding& finding) {
  const bool rerouted = finding.type() == "rerouted";
  const bool costs = finding.extra_cost_usd() != 0;
  PlanLine(out, "  ", finding.estimated() && !rerouted ? "about " : "", finding.requests(),
           finding.alias().empty() ? "" : " for ", finding.alias(), rerouted ? " are served: " : " fail: ",
           finding.type() == "no_node" ? "no node takes them" : finding.reason(),
           costs ? ", for " + CostChange(finding.extra_cost_usd()) : "");

  std::string teams = absl::StrJoin(finding.teams(), ", ", [costs](std::string* text, const v1::OutageTeam& team) {
    absl::StrAppend(text, team.team().empty() ? "no team" : team.team(), " (", team.requests(),
                    costs ? ", " + CostChange(team.extra_cost_usd()) : "", ")");
  });
  if (const int64_t more = finding.total_teams() - finding.teams_size(); more > 0) {
    absl::StrAppend(&teams, " and ", more, " more");
  }
  PlanLine(out, "    teams: ", teams);
  if (finding.type() == "not_allowed" || finding.type() == "limit") {
    PlanLine(out, "    keys: ", CallersText(finding.callers(), finding.total_callers()));
  }
  if (!finding.remedy().empty() && finding.type() != "no_node") {
    PlanLine(out, "    remedy: ", finding.remedy());
  }
}

std::string FailedShare(const v1::Outage& outage) {
  return outage.has_failed_share() ? absl::StrCat(verdicts::FailedPercent(outage), " %") : "unknown";
}

std::string EffectOnRequests(const v1::Outage& outage, int64_t served) {
  if (served == 0) {
    return outage.has_failed_share() ? "all requests fail" : "it is unknown how many requests fail";
  }
  return absl::StrCat(outage.failed(), " requests fail (", FailedShare(outage), ") and ", outage.rerouted(),
                      " go to another target");
}

void PrintOutage(std::ostream& out, const v1::Outage& outage, int64_t served) {
  PlanLine(out, "");
  PlanLine(out, "Without ", OutageName(outage), ", ", EffectOnRequests(outage, served), ".");
  if (outage.extra_cost_usd() != 0 || outage.extra_cost_without_caches_usd() != 0) {
    const bool loses_caches = outage.lost_cache_usd() > 0;
    PlanLine(out, "  Those cost ", CostChange(outage.extra_cost_usd()),
             loses_caches ? ", with " + Dollars(outage.lost_cache_usd()) + " for lost prompt caches." : ".",
             outage.extra_cost_without_caches_usd() > outage.extra_cost_usd()
                 ? " If their new targets cache nothing, they cost " +
                       CostChange(outage.extra_cost_without_caches_usd()) + "."
                 : "");
  }
  if (outage.has_nodes()) {
    PrintNodes(out, outage.nodes());
  }
  for (const v1::OutageFinding& finding : outage.findings()) {
    PrintFinding(out, finding);
  }
  if (const int more = outage.total_findings() - outage.findings_size(); more > 0) {
    PlanLine(out, "  There are ", more, " smaller findings.");
  }
}

void PrintOutageTable(std::ostream& out, Format format, const v1::RehearseOutageResponse& response) {
  nlohmann::ordered_json rows = nlohmann::ordered_json::array();
  for (const v1::Outage& outage : response.outages()) {
    rows.push_back({{"failure", OutageName(outage)},
                    {"failed", outage.failed()},
                    {"share", FailedShare(outage)},
                    {"rerouted", outage.rerouted()},
                    {"extra_cost_usd", outage.extra_cost_usd()},
                    {"nodes", outage.has_nodes() ? nlohmann::ordered_json(outage.nodes().summary()) : nullptr}});
  }
  Print(out, format, rows, rows,
        {{"FAILURE", "failure"},
         {"FAILED", "failed"},
         {"SHARE", "share"},
         {"REROUTED", "rerouted"},
         {"EXTRA-USD", "extra_cost_usd"},
         {"NODES", "nodes"}});
}

// Of several outages, only those that do harm are explained, unless the format is wide.
void PrintRehearsal(std::ostream& out, Format format, const v1::RehearseOutageResponse& response) {
  if (response.requests() == 0) {
    PlanLine(out, "There were no requests in the last day.");
  } else {
    PlanLine(
        out, "The busiest hour of the last day began at ", protojson::FormatTime(response.since().seconds(), 0),
        ". It had ", response.requests(), " requests for ", Dollars(response.cost_usd()),
        response.failed_anyway() > 0 ? absl::StrCat(", of which ", response.failed_anyway(), " fail anyway.") : ".");
  }
  const bool several = response.outages_size() > 1;
  if (several) {
    PlanLine(out, "");
    PrintOutageTable(out, format, response);
  }

  std::vector<std::string> unknown(response.unknown().begin(), response.unknown().end());
  std::set<std::string> seen;
  for (const v1::Outage& outage : response.outages()) {
    if (!several || !outage.verdict().advice().empty() || format == Format::kWide) {
      PrintOutage(out, outage, response.served());
    }
    std::ranges::copy_if(outage.unknown(), std::back_inserter(unknown),
                         [&seen](const std::string& text) { return seen.insert(text).second; });
  }
  PlanLine(out, "");
  for (const std::string& text : unknown) {
    PlanLine(out, "Unknown: ", text);
  }
}

int CheckRehearsal(const Session& session, const v1::RehearseOutageResponse& response, double most) {
  constexpr double kBinaryError = 1e-9;
  for (const v1::Outage& outage : response.outages()) {
    if (100 * outage.failed_share() > most + kBinaryError) {
      const std::string share = FailedShare(outage);
      return session.Fail(kTooManyAffected, Cell(absl::StrCat("without ", OutageName(outage), ", ", share,
                                                              " of the requests fail, and --max-affected is ", most)));
    }
  }
  if (response.has_missing_requests()) {
    return session.Fail(kUnhealthy,
                        absl::StrCat("--max-affected cannot be checked: up to ", response.missing_requests(),
                                     " requests of that hour could not be read"));
  }
  if (response.served() == 0) {
    return session.Fail(kUnhealthy,
                        "--max-affected cannot be checked: there were no requests in the last day that "
                        "would be served without an outage");
  }
  if (!response.complete()) {
    return session.Fail(kUnhealthy, "--max-affected cannot be checked: time ran out; name the outages one by one");
  }
  return kOk;
}

int Rehearse(Session& session, const RehearseFlags& flags) {
  v1::RehearseOutageRequest request;
  request.set_provider(absl::StrJoin(flags.providers, ","));
  request.set_model(absl::StrJoin(flags.models, ","));
  request.set_node(absl::StrJoin(flags.nodes, ","));
  request.set_zone(absl::StrJoin(flags.zones, ","));
  request.set_region(absl::StrJoin(flags.regions, ","));
  request.set_only(absl::StrJoin(flags.only, ","));
  v1::RehearseOutageResponse response;
  if (const grpc::Status status = session.client->Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  if (response.served() == 0) {
    verdicts::JudgeOutages(response);  // A node of 0.6.0 does not, and --max-affected must hold with it too.
  }

  if (PrintsTables(session)) {
    PrintRehearsal(session.out, session.format, response);
  } else if (session.format == Format::kCsv) {
    PrintOutageTable(session.out, session.format, response);
  } else {
    PrintEntity(session.out, session.format, protojson::ToJson(response));
  }
  const std::optional<double>& most = session.review.max_affected;
  return most.has_value() ? CheckRehearsal(session, response, *most) : kOk;
}

}  // namespace

void AddRehearse(CLI::App& app, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<RehearseFlags>();
  CLI::App* const command =
      app.add_subcommand("rehearse", "Show what an outage would do to recent traffic; by default, each single failure");

  // An unset variable in a script must not turn into the rehearsal of everything.
  const auto has_text = [](const std::string& name) { return name.empty() ? "want a name" : ""; };
  const auto add_list = [&](const char* flag, std::vector<std::string>& names, const char* description) {
    command->add_option(flag, names, description)->delimiter(',')->allow_extra_args(false)->check(has_text);
  };
  add_list("--provider", flags->providers, "These providers fail; all that the flags name fails at once");
  add_list("--model", flags->models, "These models are gone, as on the day of their retirement");
  add_list("--node", flags->nodes, "These nodes fail");
  add_list("--zone", flags->zones, "All nodes of these zones fail");
  add_list("--region", flags->regions, "All nodes of these regions fail");
  add_list("--only", flags->only, "Only single failures of these kinds: provider, node, zone or region");
  AddMaxAffected(command, "Exit with 10 if an outage fails more than this percentage of the requests");
  command->callback([flags, &action] { action = [flags](Session& session) { return Rehearse(session, *flags); }; });
}

}  // namespace aurora::ctl
