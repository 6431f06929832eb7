#include "dataplane/plan/driver/outages.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <ranges>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "dataplane/base/types/aliases.h"
#include "dataplane/plan/driver/sites.h"
#include "dataplane/plan/driver/traffic.h"
#include "dataplane/plan/outage/outages.h"
#include "shared/base/status.h"
#include "shared/base/utf8.h"
#include "shared/uv/core_sharing.h"

namespace aurora::plan {
namespace {

using Teams = google::protobuf::Map<std::string, std::string>;

constexpr size_t kFindingsShown = 50;
constexpr size_t kTeamsShown = 20;
constexpr size_t kCallersShown = 5;
constexpr int kUnknownShown = 20;

// visit(entry) for those with the most requests.
template <class Map, class Visit>
void ForLargest(const Map& amounts, size_t count, Visit visit) {
  std::vector<const typename Map::value_type*> entries;
  entries.reserve(amounts.size());
  for (const auto& entry : amounts) {
    entries.push_back(&entry);
  }
  const auto end = entries.begin() + static_cast<ptrdiff_t>(std::min(count, entries.size()));
  std::partial_sort(entries.begin(), end, entries.end(), [](const auto* a, const auto* b) {
    return a->second.requests != b->second.requests ? a->second.requests > b->second.requests : a->first < b->first;
  });
  std::for_each(entries.begin(), end, [&visit](const auto* entry) { visit(entry->first, entry->second); });
}

void ShowFinding(const Finding& finding, const Teams& teams, v1::OutageFinding& out) {
  out.set_type(std::string(finding.cause.type));
  out.set_alias(ValidUtf8(finding.alias));
  out.set_reason(ValidUtf8(finding.cause.reason));
  out.set_remedy(ValidUtf8(finding.cause.remedy));
  out.set_estimated(finding.cause.estimated);
  out.set_requests(WholeRequests(finding.total.requests));
  out.set_extra_cost_usd(finding.total.extra_cost / 1e9);
  out.set_lost_cache_usd(finding.total.lost_cache / 1e9);

  std::map<std::string_view, Amount> by_team;
  for (const auto& [caller, amount] : finding.callers) {
    const auto team = teams.find(std::string(caller.user_path));
    by_team[team == teams.end() ? std::string_view() : team->second].Add(amount);
  }
  out.set_total_teams(static_cast<int64_t>(by_team.size()));
  ForLargest(by_team, kTeamsShown, [&out](std::string_view name, const Amount& amount) {
    v1::OutageTeam& team = *out.add_teams();
    team.set_team(std::string(name));
    team.set_requests(WholeRequests(amount.requests));
    team.set_extra_cost_usd(amount.extra_cost / 1e9);
  });

  out.set_total_callers(static_cast<int64_t>(finding.callers.size()));
  ForLargest(finding.callers, kCallersShown, [&out](const Finding::Caller& caller, const Amount& amount) {
    v1::PlanCaller& who = *out.add_callers();
    who.set_auth_key_id(std::string(caller.key_id));
    who.set_auth_key_name(std::string(caller.key_name));
    who.set_user_path(ValidUtf8(caller.user_path));
    who.set_requests(WholeRequests(amount.requests));
  });
}

void ShowOutage(const Rehearsed& rehearsed, const Teams& teams, v1::Outage& out) {
  out.set_failed(WholeRequests(rehearsed.failed));
  out.set_rerouted(WholeRequests(rehearsed.rerouted.requests));
  out.set_cost_usd(rehearsed.cost / 1e9);
  out.set_extra_cost_usd(rehearsed.rerouted.extra_cost / 1e9);
  out.set_lost_cache_usd(rehearsed.rerouted.lost_cache / 1e9);
  out.set_extra_cost_without_caches_usd(rehearsed.extra_cost_without_caches / 1e9);

  const std::vector<const Finding*> findings = rehearsed.findings.Sorted();
  out.set_total_findings(static_cast<int32_t>(findings.size()));
  for (size_t i = 0; i < std::min(findings.size(), kFindingsShown); ++i) {
    ShowFinding(*findings[i], teams, *out.add_findings());
  }
  for (const std::string& unknown : rehearsed.unknown) {
    if (out.unknown_size() == kUnknownShown) {
      out.add_unknown("more of the same kind");
      break;
    }
    out.add_unknown(ValidUtf8(unknown));
  }
}

// How many requests run on these nodes on average.
double RunningOn(const google::protobuf::RepeatedPtrField<std::string>& node_ids, const Traffic& traffic,
                 const std::vector<double>& busy_seconds, size_t seconds) {
  const StringSet lost(node_ids.begin(), node_ids.end());
  double busy = 0;
  for (size_t i = 0; i < busy_seconds.size(); ++i) {
    busy += lost.contains(traffic.origins()[i]->node().id()) ? busy_seconds[i] : 0;
  }
  return std::round(10 * busy / static_cast<double>(std::max<size_t>(seconds, 1))) / 10;
}

std::vector<double> BusySeconds(const Traffic& traffic) {
  std::vector<double> by_origin(traffic.origins().size());
  for (const auto& [region, groups] : traffic.by_region()) {
    for (const Group& group : groups) {
      by_origin[group.origin] += static_cast<double>(group.requests) * static_cast<double>(group.latency_us) / 1e6;
    }
  }
  return by_origin;
}

// Returns each "provider/model" that is this model, under whichever name.
StringSet TargetsOfModel(const std::string& name, const Sites& sites) {
  StringSet targets;
  for (const Site& site : sites.all()) {
    const auto add_if_named = [&](std::string_view provider, std::string_view id, std::string_view other_name) {
      if (other_name == name || std::string(provider).append("/").append(other_name) == name) {
        targets.insert(std::string(provider).append("/").append(id));
      }
    };
    const model::Catalog& catalog = *site.policy.snapshot->catalog;
    for (const model::Model& known : catalog.models) {
      for (const std::string* const other_name : {&known.id, &known.upstream_id, &known.base_model}) {
        add_if_named(catalog.providers[known.provider_index].name, known.id, *other_name);
      }
    }

    // A provider need not list the models that aliases name and clients call.
    model::ForEachAliasAndRule(catalog, [&](const model::Alias& alias) {
      for (const std::string_view target : alias.targets | std::views::transform(&model::AliasTarget::model)) {
        if (const size_t slash = target.find('/'); slash != std::string_view::npos) {
          add_if_named(target.substr(0, slash), target.substr(slash + 1), target.substr(slash + 1));
        }
      }
    });
    for (const Group& group : site.groups) {
      add_if_named(group.provider, group.model, group.model);
    }
  }
  return targets;
}

absl::Status CheckModels(const v1::OutageReplayRequest& request, const Sites& sites) {
  for (const v1::OutageReplayRequest::Scenario& scenario : request.scenarios()) {
    for (const std::string& name : scenario.models()) {
      if (TargetsOfModel(name, sites).empty()) {
        return NotFound(absl::StrCat("model: no provider lists \"", ValidUtf8(name),
                                     "\", no alias has it as a target, and no request of the hour has used it"));
      }
    }
  }
  return absl::OkStatus();
}

// Also shows what becomes of the limits.
Scenario ScenarioOf(const v1::OutageReplayRequest::Scenario& asked, const Sites& sites, const quota::Rules& rules,
                    v1::Outage& out) {
  Scenario scenario{.providers = {asked.providers().begin(), asked.providers().end()}};
  for (const std::string& name : asked.models()) {
    scenario.providers.merge(TargetsOfModel(name, sites));
  }
  if (!out.has_nodes()) {
    return scenario;
  }
  v1::OutageNodes& nodes = *out.mutable_nodes();
  scenario.without_node = {"no_node", nodes.summary(), nodes.remedy(), !asked.serving_nodes().empty()};
  if (asked.serving_nodes().empty()) {
    scenario.serves_until = Duration();
    return scenario;
  }

  scenario.moves = sites.MovesTo(asked.serving_nodes());
  scenario.serves_from = Duration::Millis(asked.rejects_for_ms());
  scenario.serves_until = asked.has_stops_after_ms() ? Duration::Millis(asked.stops_after_ms()) : Duration::Max();
  scenario.aside = AsideFor(rules, asked.sharing(), asked.lost_sharing(), asked.without_hub());
  nodes.set_limits_percent(std::round(100 * (1 - scenario.aside.part)));
  nodes.set_limits_seconds(scenario.aside.lasts == Duration::Max() ? -1 : scenario.aside.lasts.millis() / 1000);
  if (scenario.aside.part > 0 && scenario.aside.part < 1) {
    out.add_unknown(
        "what is left of each budget and daily limit then; one that is nearly spent would reject requests too");
  }
  return scenario;
}

absl::Status CheckProviders(const v1::OutageReplayRequest& request, const std::set<std::string>& providers) {
  for (const v1::OutageReplayRequest::Scenario& scenario : request.scenarios()) {
    for (const std::string& name : scenario.providers()) {
      if (!providers.contains(name)) {
        return NotFound(absl::StrCat("provider: there is no provider \"", ValidUtf8(name), "\"; the providers are ",
                                     providers.empty() ? "none" : absl::StrJoin(providers, ", ")));
      }
    }
  }
  return absl::OkStatus();
}

std::vector<v1::OutageReplayRequest::Scenario> AllScenarios(const v1::OutageReplayRequest& request,
                                                            const std::set<std::string>& providers) {
  std::vector<v1::OutageReplayRequest::Scenario> scenarios;
  for (const std::string& name : request.each_provider() ? providers : std::set<std::string>()) {
    v1::OutageReplayRequest::Scenario& scenario = scenarios.emplace_back();
    scenario.add_providers(name);
    scenario.mutable_outage()->set_kind("provider");
    scenario.mutable_outage()->set_name(ValidUtf8(name));
  }
  scenarios.insert(scenarios.end(), request.scenarios().begin(), request.scenarios().end());
  return scenarios;
}

void ShowTotals(const Outages::Totals& totals, const Traffic& traffic, v1::OutageReplayResponse& out) {
  out.set_requests(totals.requests);
  out.set_failed_anyway(totals.failed + totals.unexplained);
  out.set_cost_usd(totals.cost / 1e9);
  if (totals.unexplained > 0) {
    out.add_unknown(absl::StrCat(totals.unexplained,
                                 " requests that were served count as failed anyway, because their "
                                 "key is gone or the present policy rejects them"));
  }
  if (totals.retried > 0) {
    out.add_unknown(absl::StrCat("the size and cost of ", totals.retried, " requests that a provider had failed"));
  }
  if (totals.cached > 0) {
    out.add_unknown(
        absl::StrCat("how many of the ", totals.cached, " hits of the response cache would expire in an outage"));
  }
  if (totals.omitted > 0) {
    out.add_unknown(absl::StrCat(totals.omitted, " further requests of the least active callers were not replayed"));
  }
  if (traffic.read_seconds() > 0) {
    out.add_unknown(absl::StrCat("a busy node had time to read only the last ", traffic.read_seconds(),
                                 " s of the hour, so quotas may be fuller"));
  }
}

}  // namespace

absl::StatusOr<v1::OutageReplayResponse> ReplayOutages(const config::Config& config, const quota::Rules& rules,
                                                       const v1::OutageReplayRequest& request, int64_t unix_s) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::microseconds(kRehearseWithin.micros());
  Traffic traffic;
  AURORA_RETURN_IF_ERROR(traffic.Read(request.traffic(), {}));
  Sites sites;
  AURORA_RETURN_IF_ERROR(sites.Load(config, request, traffic, unix_s));
  uv::CoreSharing core;
  Outages outages(sites.all(), traffic.omitted(), unix_s * 1'000'000, [&] {
    core.Offer();
    return std::chrono::steady_clock::now() > deadline;
  });

  v1::OutageReplayResponse out;
  absl::Status status = CheckProviders(request, outages.Providers());
  if (status.Update(CheckModels(request, sites)); !status.ok()) {
    out.set_invalid(std::string(status.message()));
    return out;
  }
  ShowTotals(outages.totals(), traffic, out);
  const std::vector<double> busy_seconds = BusySeconds(traffic);
  const std::vector<v1::OutageReplayRequest::Scenario> scenarios = AllScenarios(request, outages.Providers());
  for (const v1::OutageReplayRequest::Scenario& asked : scenarios) {
    v1::Outage outage = asked.outage();
    const std::optional<Rehearsed> rehearsed = outages.Rehearse(ScenarioOf(asked, sites, rules, outage));
    if (!rehearsed.has_value()) {
      out.add_unknown(absl::StrCat("time ran out before the last ", std::ssize(scenarios) - out.outages_size(),
                                   " outages were rehearsed; name them one by one"));
      return out;
    }
    ShowOutage(*rehearsed, request.teams(), outage);
    if (outage.has_nodes()) {
      outage.mutable_nodes()->set_interrupted_requests(
          RunningOn(asked.lost_nodes(), traffic, busy_seconds, outages.seconds()));
    }
    *out.add_outages() = std::move(outage);
  }
  out.set_complete(true);
  return out;
}

}  // namespace aurora::plan
