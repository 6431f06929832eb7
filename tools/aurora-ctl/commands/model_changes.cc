#include "tools/aurora-ctl/commands/model_changes.h"

#include <memory>
#include <set>
#include <string>

#include <CLI/CLI.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/flags.h"
#include "tools/aurora-ctl/traffic/filter.h"
#include "tools/aurora-ctl/traffic/log_pages.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

struct ModelChangeFlags {
  int32_t days = 0;
  bool all = false;
  bool callers = false;
  TrafficFlags traffic;
};

std::string UsesText(const v1::RetiringModel& model) {
  return absl::StrJoin(model.uses(), ", ", [](std::string* text, const v1::ModelUse& use) {
    absl::StrAppend(text, use.name(), " (", use.unused() ? "unused " : "", use.role(), ")");
  });
}

Json RowOfRetiring(const v1::RetiringModel& model) {
  std::set<std::string> teams;
  for (const v1::ModelCaller& caller : model.callers()) {
    teams.insert(caller.team());
  }
  teams.erase("");

  Json row = protojson::ToJson(model);
  row["retires_at"] = protojson::FormatTime(model.retires_at().seconds(), 0).substr(0, std::size("2027-01-31") - 1);
  row["uses"] = UsesText(model);
  row["teams"] = absl::StrJoin(teams, ",");
  return row;
}

// With `most`, only the latest callers of each model.
void PrintModelCallers(const Session& session, const v1::ListRetiringModelsResponse& response, int most = INT32_MAX) {
  Json rows = Json::array();
  for (const v1::RetiringModel& model : response.models()) {
    for (int i = 0; i < std::min(model.callers_size(), most); ++i) {
      rows.push_back(protojson::ToJson(model.callers(i)));
      rows.back()["model"] = model.id();
    }
  }
  Print(session.out, session.format, protojson::ToJson(response), rows,
        {{"MODEL", "model"},
         {"KEY", "auth_key_name"},
         {"OWNER", "owner"},
         {"TEAM", "team"},
         {"REQUESTS", "requests"},
         {"LAST-USED", "last_used_at"},
         {"KEY-ID", "auth_key_id", true}});
}

void PrintRetiring(const Session& session, const v1::ListRetiringModelsResponse& response) {
  constexpr int kCallersShown = 5;
  Json rows = Json::array();
  int most_callers = 0;
  for (const v1::RetiringModel& model : response.models()) {
    rows.push_back(RowOfRetiring(model));
    most_callers = std::max(most_callers, model.total_callers());
  }
  Print(session.out, session.format, protojson::ToJson(response), rows,
        {{"MODEL", "id"},
         {"RETIRES", "retires_at"},
         {"DAYS", "days_left"},
         {"SUCCESSOR", "successor"},
         {"REQUESTS", "requests"},
         {"CALLERS", "total_callers"},
         {"NAMED-BY", "uses"},
         {"TEAMS", "teams", true},
         {"DATE-FROM", "source", true}});

  if (PrintsTables(session) && most_callers > 0) {
    session.out << (most_callers > kCallersShown ? "\nThe latest callers; --callers lists all:\n" : "\nCallers:\n");
    PrintModelCallers(session, response, kCallersShown);
  }
}

int ModelsRetiring(Session& session, const ModelChangeFlags& flags) {
  v1::ListRetiringModelsRequest request;
  request.set_days(flags.days);
  request.set_all(flags.all);
  v1::ListRetiringModelsResponse response;
  if (const grpc::Status status = session.List(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  flags.callers ? PrintModelCallers(session, response) : PrintRetiring(session, response);
  WarnOfMissing(session, response.nodes());
  return kOk;
}

Json RowOfTarget(Format format, const v1::UsageGroup& group) {
  Json row = protojson::ToJson(group);
  row["target"] = absl::StrJoin(group.values(), "/");
  row["served"] = group.requests() - group.errors();
  if (const int64_t priced = group.requests() - group.errors() - group.unpriced(); priced > 0) {
    row["usd_per_request"] = group.cost_usd() / static_cast<double>(priced);
  } else if (group.unpriced() > 0) {
    row["usd_per_request"] = Unpriced(format);
  }
  if (group.first_token_ms() == 0) {
    row.erase("first_token_ms");
  }
  return row;
}

int AliasesCompare(Session& session, const ModelChangeFlags& flags) {
  v1::GetUsageSummaryRequest request;
  if (const absl::Status bad = FillFromFlags(session, flags.traffic, &request); !bad.ok()) {
    return session.Fail(kUsage, Std(bad.message()));
  }
  request.set_group_by("provider,model");
  request.set_with_attempts(true);
  v1::GetUsageSummaryResponse response;
  if (const grpc::Status status = session.List(request, &response); !status.ok()) {
    return session.Fail(status);
  }

  Json rows = Json::array();
  for (const v1::UsageGroup& group : response.groups()) {
    if (group.attempts() > 0) {
      rows.push_back(RowOfTarget(session.format, group));
    }
  }
  Print(session.out, session.format, Json{{"targets", rows}}, rows,
        {{"TARGET", "target"},
         {"ATTEMPTS", "attempts"},
         {"FAILED", "failed_attempts"},
         {"ERRORS", "errors"},
         {"SERVED", "served"},
         {"TRUNCATED", "truncated"},
         {"REFUSED", "refused"},
         {"FIRST-TOKEN-MS", "first_token_ms"},
         {"USD-PER-REQUEST", "usd_per_request"},
         {"P50-MS", "latency_p50_ms", true},
         {"P95-MS", "latency_p95_ms", true},
         {"OUTPUT-TOKENS", "output_tokens", true},
         {"CACHE-HIT-RATE", "prompt_cache_hit_rate", true}});
  if (rows.empty()) {
    session.err << "no request for " << Cell(flags.traffic.alias) << " has reached a provider since "
                << protojson::FormatTime(response.since().seconds(), 0) << "\n";
  }
  WarnOfMissing(session, response.nodes());
  return kOk;
}

}  // namespace

void AddModelChanges(CLI::App& models, CLI::App& aliases, ListFlags& list, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<ModelChangeFlags>();
  CLI::App* const retiring =
      models.add_subcommand("retiring", "List the models in use that retire soon, with their aliases and callers");
  retiring->add_option("--days", flags->days, "How far to look ahead; default: 90")->check(CLI::Range(1, 3650));
  retiring->add_flag("--all", flags->all, "Also the models that nothing uses");
  retiring->add_flag("--callers", flags->callers, "List the callers of the last 30 days instead");
  AddListFlags(retiring, list);
  retiring->callback([&action, flags] { action = [flags](Session& s) { return ModelsRetiring(s, *flags); }; });

  CLI::App* const compare =
      aliases.add_subcommand("compare", "Compare the failures, speed and cost of an alias's targets");
  compare->add_option("NAME", flags->traffic.alias)->required()->check([](const std::string& name) {
    return name.empty() ? "want the name of an alias" : "";
  });
  AddTrafficFlagsBut(compare, flags->traffic, {"--provider", "--model", "--alias", "--errors"});
  compare->callback([&action, flags] { action = [flags](Session& s) { return AliasesCompare(s, *flags); }; });
}

}  // namespace aurora::ctl
