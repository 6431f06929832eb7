#include "dataplane/plan/driver/planner.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "aurora/v1/policy.pb.h"
#include "dataplane/base/types/aliases.h"
#include "dataplane/plan/driver/draft.h"
#include "dataplane/plan/driver/probes.h"
#include "dataplane/plan/driver/traffic.h"
#include "dataplane/plan/replay/prices.h"
#include "dataplane/plan/replay/replay.h"
#include "shared/base/status.h"
#include "shared/base/utf8.h"
#include "shared/fields/stored_form.h"
#include "shared/schema/kinds.h"
#include "shared/uv/core_sharing.h"

namespace aurora::plan {
namespace {

// A new price takes effect up to a second after its write.
constexpr int64_t kLookAheadSeconds = 2;

struct Policies {
  Policy before;
  Policy after;
};

void AddProblem(const v1::ReplayRequest::Row& row, const std::string& message, v1::ReplayResponse& out) {
  if (!message.empty()) {
    v1::PlanProblem& problem = *out.add_problems();
    problem.set_kind(row.kind());
    problem.set_name(row.id());
    problem.set_message(ValidUtf8(message));
  }
}

Policy WithProbes(Draft& draft, const std::vector<Probed>& probes) {
  for (const Probed& probe : probes) {
    if (probe.models.has_value()) {
      draft.SetListed(probe.row->id(), *probe.models);
    }
  }
  Policy policy = draft.Build();
  for (const Probed& probe : probes) {
    if (!probe.failing_server.empty()) {
      policy.failing_servers.insert(probe.failing_server);
    } else if (probe.guardrail.result == GuardrailTrial::Result::kBlocksAll) {
      policy.blocking_guardrails.insert(probe.row->id());
    } else if (probe.guardrail.result == GuardrailTrial::Result::kIsSkipped) {
      policy.skipped_guardrails.insert(probe.row->id());
    }
  }
  return policy;
}

// The probes run for this node's own region, which must come first. It may be unable to reach the servers of others.
absl::StatusOr<Policies> BuildPolicies(const config::Config& config, const v1::ReplayRequest& request,
                                       const std::string& region, int64_t unix_s, std::vector<Probed>& probes) {
  Draft draft(config, region);
  AURORA_RETURN_IF_ERROR(draft.Load(unix_s));
  Policy before = draft.Build();
  draft.Apply(request.rows());
  if (region == config.cluster.region) {
    probes = Probe(config, request, *before.snapshot->catalog, draft.Build().snapshot->catalog, kProbesWithin);
  }
  return Policies{std::move(before), WithProbes(draft, probes)};
}

// `name`: "provider/model". The router passes an unlisted name on to the provider, which would probably reject it.
std::string WhyUnlisted(const Policy& policy, const std::string& name) {
  const model::Catalog& catalog = *policy.snapshot->catalog;
  const size_t slash = name.find('/');
  if (slash == std::string::npos || catalog.models_by_name.contains(name)) {
    return "";
  }
  const std::string provider = name.substr(0, slash);
  const auto known = catalog.model_by_qualified_name.find(name);
  const std::string model = known == catalog.model_by_qualified_name.end()
                                ? name.substr(slash + 1)
                                : std::string(routing::UpstreamName(catalog, {0, known->second}, ""));
  return MayBeListed(policy, provider, model) ? "" : "provider " + provider + " does not list the model " + model;
}

void AddUnlistedTargets(const Policy& policy, const model::Alias& alias, std::set<std::string>& reasons) {
  for (const model::AliasTarget& target : alias.targets) {
    reasons.insert(target.model.ends_with('*') ? "" : WhyUnlisted(policy, target.model));
  }
}

std::set<std::string> UnlistedModels(const Policy& policy, const v1::ReplayRequest::Row& row) {
  const model::Catalog& catalog = *policy.snapshot->catalog;
  std::set<std::string> reasons;
  if (row.kind() == schema::kModel && catalog.model_by_qualified_name.contains(row.id())) {
    reasons.insert(WhyUnlisted(policy, row.id()));
  } else if (const model::Alias* alias =
                 row.kind() == schema::kAlias ? model::AliasNamed(catalog, row.id()) : nullptr) {
    AddUnlistedTargets(policy, *alias, reasons);
    for (const model::Alias& rule : alias->rules) {
      AddUnlistedTargets(policy, rule, reasons);
    }
  }
  return reasons;
}

void CheckRows(const v1::ReplayRequest& request, const Policies& policies, int64_t unix_s, v1::ReplayResponse& out) {
  const model::Catalog& before = *policies.before.snapshot->catalog;
  const model::Catalog& after = *policies.after.snapshot->catalog;
  for (const v1::ReplayRequest::Row& row : request.rows()) {
    const std::set<std::string> earlier = UnlistedModels(policies.before, row);
    for (const std::string& reason : UnlistedModels(policies.after, row)) {
      if (!earlier.contains(reason)) {
        AddProblem(row, reason, out);
      }
    }
    if (v1::PricingSpec price; row.kind() == schema::kPricing && row.has_value() &&
                               price.ParseFromString(fields::FromStoredForm(row.kind(), row.value()))) {
      const int64_t from_s = std::max(unix_s, price.effective_from().seconds());
      AddProblem(row, FindPriceJump(before, after, price.selector(), from_s), out);
    } else if (row.kind() == schema::kProvider && after.elsewhere.contains(row.id() + "/")) {
      out.add_unknown("Provider " + row.id() + ": it was not probed, because only other regions use it");
    }
  }
}

void ShowTraffic(const Replayed& replayed, v1::PlanTraffic& out) {
  const Tally& tally = replayed.tally;
  out.set_requests(tally.requests());
  out.set_affected(WholeRequests(tally.affected()));
  out.set_newly_rejected(WholeRequests(tally.count(EffectType::kNewlyRejected)));
  out.set_newly_allowed(WholeRequests(tally.count(EffectType::kNewlyAllowed)));
  out.set_rerouted(WholeRequests(tally.count(EffectType::kRerouted)));
  out.set_repriced(WholeRequests(tally.count(EffectType::kRepriced)));
  out.set_loses_guardrail(WholeRequests(tally.count(EffectType::kLosesGuardrail)));
  out.set_loses_budget(WholeRequests(tally.count(EffectType::kLosesBudget)));
  out.set_withheld(WholeRequests(tally.count(EffectType::kWithheld)));
  out.set_redacted(WholeRequests(tally.count(EffectType::kRedacted)));
  out.set_gains_guardrail(WholeRequests(tally.count(EffectType::kGainsGuardrail)));
  out.set_gains_budget(WholeRequests(tally.count(EffectType::kGainsBudget)));
  out.set_cost_before_usd(replayed.nano_usd_before / 1e9);
  out.set_cost_after_usd(replayed.nano_usd_after / 1e9);
  for (const Tally::Effect& effect : tally.LargestEffects()) {
    v1::PlanEffect& shown = *out.add_effects();
    shown.set_type(std::string(kEffectTypeNames[static_cast<size_t>(effect.type)]));
    shown.set_reason(ValidUtf8(effect.reason));
    shown.set_requests(WholeRequests(effect.requests));
    shown.set_estimated(effect.estimated);
    shown.set_total_callers(static_cast<int64_t>(effect.total_callers));
    for (const Tally::Caller& caller : effect.callers) {
      v1::PlanCaller& who = *shown.add_callers();
      who.set_auth_key_id(caller.key->id);
      who.set_auth_key_name(caller.key->name);
      who.set_user_path(ValidUtf8(caller.user_path));
      who.set_requests(WholeRequests(caller.requests));
    }
  }
}

void ShowUnknown(const Traffic& traffic, const Replayed& replayed, v1::ReplayResponse& out) {
  const auto add = [&out](int64_t requests, const char* text) {
    if (requests > 0) {
      out.add_unknown(absl::StrCat(requests, text));
    }
  };
  add(traffic.omitted() + replayed.omitted, " requests of the least active callers were not replayed");
  add(replayed.unexplained,
      " served requests are rejected with and without this change: the policy has changed since, or their node has "
      "other providers");
  add(replayed.lose_fallback, " requests were served by a fallback that they would no longer have");
  if (traffic.read_seconds() > 0) {
    out.add_unknown(absl::StrCat("a busy node had time to read only its last ", traffic.read_seconds(), " s"));
  }
}

}  // namespace

absl::StatusOr<v1::ReplayResponse> Evaluate(const config::Config& config, const v1::ReplayRequest& request,
                                            int64_t unix_s) {
  unix_s += kLookAheadSeconds;
  StringSet changed;
  for (const v1::ReplayRequest::Row& row : request.rows()) {
    changed.insert(row.id());
  }
  Traffic traffic;
  AURORA_RETURN_IF_ERROR(traffic.Read(request.traffic(), changed));
  std::vector<Probed> probes;
  std::map<std::string, Policies> policies;  // by region
  Policies& own = policies[config.cluster.region];
  AURORA_ASSIGN_OR_RETURN(own, BuildPolicies(config, request, config.cluster.region, unix_s, probes));

  v1::ReplayResponse out;
  CheckRows(request, own, unix_s, out);
  for (const Probed& probe : probes) {
    AddProblem(*probe.row, probe.problem, out);
    if (!probe.unknown.empty()) {
      out.add_unknown(probe.row->kind() + " " + probe.row->id() + ": " + probe.unknown);
    }
  }

  Spending spending;
  for (const v1::ReplayRequest::Spending& spent : request.spending()) {
    spending[{spent.owner(), spent.period(), spent.model_budget()}] = spent.nano_usd();
  }
  Replay replay(spending, unix_s * 1'000'000);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::microseconds(kReplayWithin.micros());
  uv::CoreSharing core;
  const auto late = [&] {
    core.Offer();
    return std::chrono::steady_clock::now() > deadline;
  };
  for (const auto& [region, groups] : traffic.by_region()) {
    Policies& there = policies[region];
    if (&there != &own) {
      AURORA_ASSIGN_OR_RETURN(there, BuildPolicies(config, request, region, unix_s, probes));
    }
    replay.Add(there.before, there.after, groups, late);
  }
  const Replayed replayed = std::move(replay).Finish();
  ShowTraffic(replayed, *out.mutable_traffic());
  ShowUnknown(traffic, replayed, out);
  return out;
}

absl::StatusOr<v1::ContextWindows> ListContextWindows(const config::Config& config,
                                                      const v1::ContextWindowsRequest& request, int64_t unix_s) {
  std::set<std::string> regions(request.regions().begin(), request.regions().end());
  regions.insert(config.cluster.region);
  std::set<int64_t> windows;
  for (const std::string& region : regions) {
    Draft draft(config, region);
    const auto add_windows = [&] {
      const std::vector<int64_t> found = ContextWindowsOf(*draft.Build().snapshot->catalog);
      windows.insert(found.begin(), found.end());
    };
    AURORA_RETURN_IF_ERROR(draft.Load(unix_s, Draft::Kinds::kModels));
    add_windows();
    if (!request.rows().empty()) {
      draft.Apply(request.rows());
      add_windows();
    }
  }

  v1::ContextWindows out;
  out.mutable_tokens()->Add(windows.begin(), windows.end());
  return out;
}

absl::StatusOr<std::string> ProbeGuardrail(const config::Config& config, const std::string& name,
                                           const std::shared_ptr<const model::Catalog>& catalog) {
  v1::ReplayRequest request;
  request.set_probe(true);
  AURORA_ASSIGN_OR_RETURN(*request.add_rows(), ReadStoredRow(config, schema::kGuardrail, name));
  const std::vector<Probed> probes = Probe(config, request, *catalog, catalog, Duration::Seconds(3));
  return !probes.empty() && probes.front().guardrail.cannot_check ? probes.front().problem : "";
}

}  // namespace aurora::plan
