#include "dataplane/plan/replay/decider.h"

#include <algorithm>
#include <utility>

#include "dataplane/base/types/aliases.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/guardrails/engine/policy.h"
#include "dataplane/limits/admission/budgets.h"
#include "dataplane/limits/admission/session_caps.h"
#include "dataplane/proxy/admission/admit.h"
#include "dataplane/routing/mcp/servers.h"

namespace aurora::plan {
namespace {

std::string RejectionText(const admission::Rejection& rejection) {
  return std::string(rejection.error.code).append(": ").append(rejection.error.message);
}

// Null: the model does not select the provider of such a request.
const routes::RouteInfo* RouteWithModel(std::string_view endpoint) {
  for (const auto table : {routes::kFixedRoutes, routes::kModelRoutes, routes::kUpgradeRoutes}) {
    for (const routes::RouteInfo& route : table) {
      const bool by_model = route.handling == routes::Handling::kRelay || route.handling == routes::Handling::kRealtime;
      // The endpoint of Google's batches is also that of all other batches, which no model routes.
      const bool shared = route.endpoint == model::Endpoint::kBatches;
      if (by_model && !shared && model::NamesOf(route.endpoint).usage == endpoint) {
        return &route;
      }
    }
  }
  return nullptr;
}

bool HasTargetWithBudgets(const admission::Admission& admission, const routing::Route& targets,
                          std::string_view asked) {
  const auto has_budgets = [&](const routing::Candidate& candidate) {
    steps::Request target;
    target.key = &admission.key();
    target.provider = admission.catalog().providers[candidate.provider].name;
    target.model_there = routing::ModelName(admission.catalog(), candidate, asked);
    return admission.WorkflowOf(target).budget;
  };
  return std::ranges::any_of(std::span(targets.candidates).first(targets.count), has_budgets);
}

}  // namespace

bool MayBeListed(const Policy& policy, std::string_view provider, std::string_view model) {
  const auto list = policy.listed.find(provider);
  if (list == policy.listed.end() || model.empty() || list->second.contains(model) || model.ends_with("-latest")) {
    return true;
  }
  // Providers also accept a name without its date or tag.
  const auto continues_with = [&](const char* suffix) {
    const std::string prefix = std::string(model) + suffix;
    const auto next = list->second.lower_bound(prefix);
    return next != list->second.end() && next->starts_with(prefix);
  };
  return continues_with("-20") || continues_with(":");
}

StringSet ProvenModels(const Policy& policy, std::span<const Group> groups) {
  const model::Catalog& catalog = *policy.snapshot->catalog;
  StringSet proven;
  for (const Group& group : groups) {
    const std::string prefix = std::string(group.provider) + "/";
    std::string name(group.model);
    if (const auto known = catalog.model_by_qualified_name.find(prefix + name);
        known != catalog.model_by_qualified_name.end()) {
      name = routing::UpstreamName(catalog, {0, known->second}, "");
    }
    if (group.served && !MayBeListed(policy, group.provider, name)) {
      proven.insert(prefix + name);
    }
  }
  return proven;
}

Decider::Decider(const Policy& policy, const StringSet& proven, std::span<const Group> groups, int64_t unix_us)
    : policy_(policy),
      catalog_(*policy.snapshot->catalog),
      proven_(proven),
      options_(catalog_, groups, unix_us / 1'000'000) {
  environment_.snapshot = policy.snapshot;
  environment_.unix_us = unix_us;
  environment_.arena = &arena_;
  environment_.health = &health_;
  environment_.steps = &workflows_;
}

Decision Decider::Decide(const Group& group, const Sender& sender) {
  Decision out;
  arena_.Reset();
  health_.rng() = Rng(1);
  admission::Admission admission(environment_);
  if (const admission::Rejected rejected = admission.AuthenticateReplayed(sender.secret->sha256)) {
    out.rejection = admission.authenticated() ? RejectionText(*rejected) : "the key or its secret no longer exists";
    return out;
  }
  const model::AuthKey& key = admission.key();
  record_.auth_key_id = key.id;
  record_.user_path = key.user_path;
  record_.tags = group.tags.empty() ? key.tags : key.tags.With(group.tags);
  admission.ResumePerson(sender.person, record_);
  if (group.client_credential) {
    admission.AllowClientCredential();
  }
  const routes::RouteInfo* const route = group.requested_model.empty() ? nullptr : RouteWithModel(group.endpoint);
  if (group.provider.starts_with(mcp::kProviderPrefix)) {
    RouteToTool(key, group, out);
  } else if (route != nullptr) {
    AdmitByModel(admission, group, *route, out);
  } else if (!group.provider.empty()) {
    AdmitAtProvider(admission, group, out);
  } else {
    out.destinations.emplace_back();
  }
  for (Destination& destination : out.destinations) {
    AddRules(key, group, destination, out);
  }
  if (!out.rejection.empty()) {
    out.destinations.clear();
    out.options.clear();
  }
  return out;
}

void Decider::AdmitByModel(const admission::Admission& admission, const Group& group, const routes::RouteInfo& route,
                           Decision& out) {
  out.by_model = true;
  if (const auto known = not_found_.find(group.requested_model); known != not_found_.end()) {
    out.rejection = known->second;
    return;
  }

  const bool is_metered = route.metering != routes::Metering::kFree;
  const admission::RequestFacts facts{.model = group.requested_model,
                                      .by_model = &route,
                                      .dialect = route.dialect,
                                      .input_tokens = group.tokens.input,
                                      .is_metered = is_metered,
                                      .may_cost = is_metered};
  routing::Route targets;
  admission::Verdict verdict = admission::Admit(admission, facts, targets, record_);
  if (targets.alias != nullptr && !targets.alias->stored().condition.text.empty()) {
    out.alias_rule = targets.alias->stored().condition.text + " of the alias " + targets.alias->stored().name;
  }
  if (targets.alias != nullptr) {
    out.alias = out.alias_rule.empty() ? "the alias " + targets.alias->stored().name : out.alias_rule;
  }

  if (verdict.rejected) {
    out.rejection = RejectionText(*verdict.rejected);
    if (targets.error == routing::RouteError::kNotFound && model::FindAlias(catalog_, verdict.model) == nullptr) {
      not_found_.emplace(group.requested_model, out.rejection);
    }
    return;
  }

  out.expanded = std::move(verdict.expanded);
  out.excluded = FindExcluded(catalog_, {verdict.model, &route, &admission.key(), environment_.now}, health_, targets);
  out.options = options_.Of(targets, verdict.model, &route, group);
  // A Realtime session reserves for each turn, when its target is known.
  out.budgets_at_all_targets =
      route.handling != routes::Handling::kRealtime && HasTargetWithBudgets(admission, targets, verdict.model);
  ChooseDestinations(targets, verdict.model, group, out);
}

void Decider::AdmitAtProvider(const admission::Admission& admission, const Group& group, Decision& out) {
  routing::Route targets;
  if (const admission::Rejected rejected = admission.RouteToProvider(group.provider, targets, record_)) {
    out.rejection = RejectionText(*rejected);
    return;
  }

  // The usage rows do not show whether an operation without a model can cost.
  const bool passthrough = group.endpoint == model::NamesOf(model::Endpoint::kPassthrough).usage;
  const admission::NamedModels named{.in_path = group.model, .in_body = {}, .required = passthrough};
  const std::string_view listed = admission.ListedName(catalog_.providers[targets.candidates[0].provider], group.model);
  const admission::RequestFacts facts{.model = listed, .by_path = &named, .may_cost = !listed.empty()};
  if (const admission::Rejected rejected = admission::Admit(admission, facts, targets, record_).rejected) {
    out.rejection = RejectionText(*rejected);
    return;
  }

  out.options = options_.Of(targets, listed, nullptr, group);
  ChooseDestinations(targets, listed, group, out);
}

void Decider::RouteToTool(const model::AuthKey& key, const Group& group, Decision& out) const {
  const std::string name(group.provider.substr(mcp::kProviderPrefix.size()));
  const mcp::Server* const server = catalog_.mcp == nullptr ? nullptr : catalog_.mcp->Find(name);
  if (server == nullptr) {
    out.rejection = "there is no enabled MCP server " + name;
    return;
  }
  const mcp::Caller caller{key, record_.user_path.view()};
  const bool is_method = group.model.find('/') != std::string_view::npos;  // such as resources/read
  const bool allowed =
      is_method
          ? mcp::AccessTo(caller, *server) == mcp::Access::kAll || mcp::IsMethodGranted(caller, *server, group.model)
          : mcp::IsGranted(caller, *server, group.model) && (!server->pinned || server->pins.contains(group.model));
  out.destinations.push_back({&server->address, group.model, group.model});
  out.rejection = allowed ? WhyFailing(out.destinations.back())
                          : name + "/" + std::string(group.model) + " is not granted, or has no pin";
  out.estimated = allowed && !out.rejection.empty();
}

// A plan does not know what has been spent. But if these requests were served by a later order, and a model budget
// covers the target at `index`, that budget is taken to be the cause. So the next ones pass the target over too.
bool Decider::IsPassedOver(const routing::Route& route, uint32_t index, std::string_view asked,
                           const Group& group) const {
  const model::SharedLimits* const shared = policy_.snapshot->shared_limits.get();
  if (!group.served || shared == nullptr || !shared->model_budgets) {
    return false;
  }

  const auto provider_at = [&](uint32_t i) -> std::string_view {
    return catalog_.providers[route.candidates[i].provider].name;
  };
  const auto model_at = [&](uint32_t i) { return routing::ModelName(catalog_, route.candidates[i], asked); };
  uint32_t served_at = 0;
  while (served_at < route.count && (provider_at(served_at) != group.provider || model_at(served_at) != group.model)) {
    ++served_at;
  }
  if (served_at == route.count || served_at <= index || route.RoleAt(served_at) != model::TargetRole::kRegular) {
    return false;
  }
  const model::AliasTarget* const target = route.AliasTargetAt(index);
  if (target != nullptr && target->order == route.AliasTargetAt(served_at)->order) {
    return false;
  }

  bool has_budget = false;
  const auto look = [&](const model::CountedLimit& limit, std::string_view /*child*/) {
    has_budget |= !limit.model_budget().empty() && charges::CountsModel(limit, provider_at(index), model_at(index));
  };
  charges::ForEachShared(*shared, record_.auth_key_id.view(), record_.user_path.view(), look);
  return has_budget;
}

// The working targets of the lowest order share the first attempts by weight.
void Decider::ChooseDestinations(const routing::Route& route, std::string_view asked, const Group& group,
                                 Decision& out) {
  const model::AliasTarget* last = nullptr;
  std::string failure;
  bool passes_over = false;
  double weights = 0;
  for (uint32_t i = 0; i < route.count; ++i) {
    const routing::Candidate& candidate = route.candidates[i];
    const model::AliasTarget* const target = route.AliasTargetAt(i);
    Destination one{&catalog_.providers[candidate.provider], routing::ModelName(catalog_, candidate, asked),
                    routing::UpstreamName(catalog_, candidate, asked)};
    out.reaches_recorded_target |= one.provider->name == group.provider && one.model == group.model;
    const bool shares = last != nullptr && target != nullptr && target != last && target->order == last->order &&
                        route.alias->strategy != model::Strategy::kCost;
    if (route.RoleAt(i) != model::TargetRole::kRegular || (!out.destinations.empty() && !shares)) {
      continue;
    }
    if (IsPassedOver(route, i, asked, group)) {
      passes_over = true;
      continue;
    }
    if (std::string why = WhyFailing(one); !why.empty()) {
      failure = std::move(why);
      continue;
    }
    one.tokens = options_.TokensAt(*one.provider, one.model, route.alias, group);
    one.share = target == nullptr ? 1 : std::max<uint32_t>(target->weight, 1);
    weights += one.share;
    out.destinations.push_back(std::move(one));
    last = target;
  }
  for (Destination& destination : out.destinations) {
    destination.share /= weights;
  }
  out.estimated = !failure.empty() || passes_over;
  out.rejection = out.destinations.empty() ? failure : "";
}

std::string Decider::WhyFailing(const Destination& destination) const {
  const std::string& provider = destination.provider->name;
  if (policy_.failing_servers.contains(provider)) {
    return "the probe of " + provider + " has failed";
  }
  if (MayBeListed(policy_, provider, destination.upstream_model)) {
    return "";
  }
  const std::string name(destination.upstream_model);
  return proven_.contains(provider + "/" + name) ? "" : "provider " + provider + " does not list the model " + name;
}

void Decider::AddRules(const model::AuthKey& key, const Group& group, Destination& destination, Decision& out) const {
  if (destination.provider == nullptr) {
    AddLimits(key, true, destination);
    return;
  }
  const std::string& provider = destination.provider->name;
  const guard::Choice choice =
      catalog_.guards == nullptr
          ? guard::Choice()
          : catalog_.guards->Find(key.user_path, provider, destination.model, record_.user_path.view());
  const bool budgets = out.budgets_at_all_targets || choice.workflow == nullptr || choice.workflow->budget;
  out.falls_back &= choice.workflow == nullptr || choice.workflow->fallback;
  AddLimits(key, budgets, destination);
  const model::TokenCounts tokens = destination.tokens.value_or(group.tokens);
  const model::Bill bill{provider, destination.model, environment_.unix_us / 1'000'000, !group.served, &tokens};
  destination.nano_usd = model::ChargeOf(catalog_, model::FactsOf(catalog_, provider, bill.model), bill).nano_usd;
  const model::SharedLimits* const shared = policy_.snapshot->shared_limits.get();
  if (charges::SessionHold session; !group.has_session && shared != nullptr &&
                                    charges::FindSession(*shared, record_, budgets, session) &&
                                    session.requires_id != nullptr) {
    out.rejection = "a session cap requires a session id";
    out.estimated = true;
  }
  if (choice.plan == nullptr) {
    return;
  }
  if (!choice.plan->missing.empty()) {
    out.rejection = "the workflow needs the guardrail " + choice.plan->missing + ", which does not exist";
    out.estimated = out.destinations.size() > 1;
  }
  for (const guard::GuardrailPtr& guardrail : choice.plan->guardrails) {
    if (policy_.blocking_guardrails.contains(guardrail->name)) {
      out.rejection = "guardrail " + guardrail->name + " rejects harmless texts";
      out.estimated = true;
    } else if (!policy_.skipped_guardrails.contains(guardrail->name)) {
      destination.guardrails.push_back(guardrail.get());
    }
  }
}

void Decider::AddLimits(const model::AuthKey& key, bool budgets, Destination& destination) const {
  for (const model::CountedLimit& limit : key.counted) {
    destination.limits.push_back({&limit, key.id, limit.max});
  }
  const model::SharedLimits* const shared = policy_.snapshot->shared_limits.get();
  if (shared == nullptr) {
    return;
  }
  const std::string_view provider = destination.provider == nullptr ? std::string_view() : destination.provider->name;
  const auto add = [&](const model::CountedLimit& limit, std::string_view child) {
    if ((!budgets && limit.unit == model::LimitUnit::kMicroUsd) ||
        !charges::CountsModel(limit, provider, destination.model)) {
      return;
    }
    destination.limits.push_back(
        child.empty() ? CoveringLimit{&limit, limit.path == nullptr ? key.id : *limit.path, limit.max}
                      : CoveringLimit{&limit, std::string(child), charges::InstanceOf(*shared, limit, child).max});
  };
  charges::ForEachShared(*shared, key.id, record_.user_path.view(), add);
}

}  // namespace aurora::plan
