// The commands and flags of `usage` and `requests` that report on usage.
#include "tools/aurora-ctl/commands/commands.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "tools/aurora-ctl/flags.h"
#include "tools/aurora-ctl/help.h"
#include "tools/aurora-ctl/traffic/causes.h"
#include "tools/aurora-ctl/traffic/grouping.h"
#include "tools/aurora-ctl/traffic/monthly.h"

namespace aurora::ctl {
namespace {

struct ReportFlags {
  TrafficFlags traffic;
  std::vector<std::string> group_by;
  std::string state;
  bool recursive = false;
  int limit = 100;
};

void AddFindingFlags(CLI::App* command, TrafficFlags& flags) {
  command->add_option("--guardrail", flags.guardrail, "Only with a finding of this guardrail");
  command->add_option("--rule", flags.rule, "Only with a finding of this rule, such as email");
  command->add_option("--effect", flags.effect, "Only with a finding that has, or would have, this effect")
      ->transform(CLI::IsMember({"allowed", "redacted", "withheld", "blocked", "failed"}, CLI::ignore_case));
}

}  // namespace

void AddFindings(CLI::App& guardrails, ListFlags& list, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<TrafficFlags>();
  const auto group_by = std::make_shared<std::string>();
  CLI::App* const command = guardrails.add_subcommand("findings", "Show what guardrails have found, by rule and team");
  command->callback([&action, flags, group_by] {
    action = [flags, group_by](Session& s) { return GuardrailFindings(s, *flags, *group_by); };
  });
  AddTrafficFlags(command, *flags);
  command->remove_option(command->get_option("--person"));
  AddFindingFlags(command, *flags);
  command->add_option("--group-by", *group_by, "Default: team, the paths directly below --user-path")
      ->transform(CLI::IsMember({"team", "user_path", "rule"}, CLI::ignore_case));
  AddListFlags(command, list);
}

void AddReports(CLI::App& usage, CLI::App& requests, ListFlags& list, std::function<int(Session&)>& action) {
  const auto f = std::make_shared<ReportFlags>();
  const auto leaf = [&action](CLI::App& group, const char* name, const char* help, std::function<int(Session&)> run) {
    CLI::App* const command = group.add_subcommand(name, help);
    command->callback([&action, run = std::move(run)] { action = run; });
    return command;
  };
  CLI::App* const summary = leaf(usage, "summary", "Show requests, tokens and cost by team, person, model, key or time",
                                 [f](Session& s) { return UsageSummary(s, f->traffic, GroupBy(f->group_by)); });
  AddTrafficFlags(summary, f->traffic);
  AddGroupByFlag(*summary, f->group_by, "Up to six, separated by commas");
  AddTimeZoneFlag(*summary, f->traffic.time_zone);
  AddListFlags(summary, list);
  AddMonthlyExport(usage, action);
  AddCauseReports(usage, action);

  CLI::App* const keys = leaf(usage, "keys", "Show this month's spend, the budget and the last use of each key",
                              [f](Session& s) { return UsageKeys(s, f->traffic.user_path, f->state); });
  keys->add_option("--state", f->state)
      ->transform(CLI::IsMember({"active", "disabled", "expired", "revoked"}, CLI::ignore_case));
  CLI::App* const teams = leaf(usage, "teams", "Show the spend, budget, keys and people of each team",
                               [f](Session& s) { return UsageTeams(s, f->traffic, f->recursive); });
  AddPeriodFlag(teams, f->traffic.period);
  teams->add_flag("--recursive", f->recursive, "Also the paths below the teams");
  for (CLI::App* const command : {summary, teams}) {
    command->add_flag("--no-total", f->traffic.no_total, "Omit the row TOTAL from tables and CSV");
  }
  for (CLI::App* const command : {keys, teams}) {
    command->add_option("--user-path", f->traffic.user_path, "Only what is below this user path");
    AddListFlags(command, list);
  }

  const auto log = [f](Session& s) { return RequestsList(s, f->traffic, f->limit); };
  for (CLI::App* const command : {Hide(leaf(usage, "log", "List requests, newest first", log)),
                                  leaf(requests, "list", "List requests, newest first", log)}) {
    AddTrafficFlags(command, f->traffic);
    AddFindingFlags(command, f->traffic);
    command->add_option("--limit", f->limit)->check(CLI::Range(1, 100000));
    command->add_option("--status", f->traffic.status, "Such as 429, 5xx, rejected, provider_error or rescued");
    command->add_option("--search", f->traffic.search,
                        "Start of a request id, a status, or words of a key's name or a path");
    command->add_option("--min-latency", f->traffic.min_latency, "Only requests that took this long, such as 30s");
    command->add_option("--min-cost", f->traffic.min_cost, "Only requests that cost this many dollars");
    command->add_option("--sort", f->traffic.sort, "The slowest or the most expensive first; at most 1000")
        ->transform(CLI::IsMember({"latency", "cost", "-latency", "-cost"}, CLI::ignore_case));
  }
}

}  // namespace aurora::ctl
