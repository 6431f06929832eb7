#include "tools/aurora-ctl/upgrade/changed_defaults.h"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "shared/base/model_pattern.h"
#include "shared/people/owner.h"
#include "shared/provider/types.h"
#include "shared/schema/kinds.h"

namespace aurora::ctl {
namespace {

using AllAffected = std::vector<Affected>;
using Entity = nlohmann::ordered_json;

std::string TextOfEntity(const Entity& entity, const char* member) {
  const auto found = entity.find(member);
  return found != entity.end() && found->is_string() ? found->get<std::string>() : "";
}

auto EnabledEntities(const Survey& survey, std::string_view kind) {
  return survey.entities.at(kind) | std::views::filter([](const Entity& entity) {
           return entity.value("enabled", Entity()) != false && entity.value("active", Entity()) != false;
         });
}

std::string NameOfLimit(const Entity& limit) {
  const std::string suffix = limit.contains("name") ? TextOfEntity(limit, "name") : TextOfEntity(limit, "period");
  return TextOfEntity(limit, "scope") + (suffix.empty() ? "" : "@" + suffix);
}

Affected AffectedKey(const v1::AuthKey& key, std::string detail) {
  return {std::string(schema::kAuthKey), key.name(), std::move(detail)};
}

bool HasNoTeam(const v1::AuthKey& key) {
  return key.user_path().empty() || key.user_path() == "/";
}

bool HasTeams(const Survey& survey) {
  return !std::ranges::all_of(survey.keys, HasNoTeam);
}

bool IsPathWithin(std::string_view path, std::string_view scope) {
  return scope == "/" || (path.starts_with(scope) && (path.size() == scope.size() || path[scope.size()] == '/'));
}

// Returns the requests of the last days that may have used stored objects or the provider's account, by key id.
std::map<std::string, int64_t> AccountRequests(const Survey& survey) {
  constexpr auto kEndpoints =
      std::to_array<std::string_view>({"files", "batches", "passthrough", "cached_contents", "other"});
  std::map<std::string, int64_t> requests;
  for (const v1::UsageGroup& group : survey.use_by_key_and_endpoint) {
    if (group.values_size() == 2 && std::ranges::contains(kEndpoints, group.values(1))) {
      requests[group.values(0)] += group.requests();
    }
  }
  return requests;
}

std::string RecentUse(int64_t requests) {
  return absl::StrCat(requests, " requests for objects or the account in ", kSurveyedDays, " days");
}

// Returns "provider/model" for the models in use that `entries` name, but not as they are written.
template <class Concerns>
std::set<std::string> UsedByOtherNames(const Survey& survey, const std::vector<std::string>& entries,
                                       Concerns concerns_path) {
  const std::vector<std::string> stored = provider::EntriesOfStoredModels(entries, survey.stored_models);
  std::set<std::string> models;
  for (const v1::UsageGroup& group : survey.use_by_provider_model_and_path) {
    if (group.values_size() != 3 || !concerns_path(group.values(2))) {
      continue;
    }
    const std::string& provider = group.values(0);
    const std::string& model = group.values(1);
    const auto matches = [&](const std::string& entry) { return ModelMatches(entry, provider, model); };
    const bool is_named =
        provider::AnyNamesModel(entries, provider, model) || provider::AnyNamesModel(stored, provider, model);
    if (is_named && std::ranges::none_of(entries, matches)) {
      models.insert(absl::StrCat(provider, "/", model));
    }
  }
  return models;
}

AllAffected FindKeysUnderRootLimits(const Survey& survey) {
  std::vector<std::string> limits;
  for (const std::string_view kind : {schema::kBudget, schema::kModelBudget, schema::kRateLimit, schema::kSessionCap}) {
    for (const Entity& limit : EnabledEntities(survey, kind)) {
      if (const std::string scope = TextOfEntity(limit, "scope"); scope == "path:/" || scope == "path:/*") {
        const Entity usd = limit.value("limit_usd", Entity());
        const std::string amount = usd.is_number() && usd > 0 ? " of " + ExactDollars(usd.get<double>()) : "";
        limits.push_back(std::string(kind) + " " + NameOfLimit(limit) + amount);
      }
    }
  }

  std::map<std::string, double> spent;  // by key id
  for (const v1::UsageGroup& group : survey.use_by_key_and_endpoint) {
    spent[group.values().empty() ? "" : group.values(0)] += group.cost_usd();
  }

  AllAffected keys;
  for (const v1::AuthKey& key : survey.keys) {
    if (key.user_path().empty() && key.owner().empty() && !limits.empty()) {
      keys.push_back(AffectedKey(key, absl::StrCat("has spent ", Dollars(spent[key.id()]), " in ", kSurveyedDays,
                                                   " days, and counts against ", absl::StrJoin(limits, ", "))));
    }
  }
  return keys;
}

AllAffected FindKeysWithoutTeam(const Survey& survey) {
  AllAffected keys;
  if (!HasTeams(survey)) {
    return keys;
  }
  std::map<std::string, int64_t> requests = AccountRequests(survey);
  for (const v1::AuthKey& key : survey.keys | std::views::filter(HasNoTeam)) {
    keys.push_back(AffectedKey(key, RecentUse(requests[key.id()])));
  }
  return keys;
}

AllAffected FindProvidersWithUnownedObjects(const Survey& survey) {
  AllAffected providers;
  if (!HasTeams(survey) || AccountRequests(survey).empty()) {
    return providers;
  }
  for (const v1::Provider& provider : survey.providers) {
    if (!provider.share_objects() && !provider.deny_unowned_objects() && !provider.client_credential()) {
      providers.push_back(
          {std::string(schema::kProvider), provider.name(), "its objects that were not created through Aurora"});
    }
  }
  return providers;
}

AllAffected FindKeysOfPeople(const Survey& survey) {
  AllAffected keys;
  const std::map<std::string, int64_t> requests = AccountRequests(survey);
  for (const v1::AuthKey& key : survey.keys) {
    const bool is_shared = key.person_from_body() || !key.person_header().empty();
    const bool is_personal = !is_shared && (!key.owner().empty() || people::IsAddress(key.user_path()));
    if (const auto used = requests.find(key.id()); is_personal && used != requests.end()) {
      keys.push_back(AffectedKey(key, RecentUse(used->second)));
    }
  }
  return keys;
}

AllAffected FindTunedModels(const Survey& survey) {
  std::map<std::string, std::set<std::string>> callers;
  for (const v1::UsageGroup& group : survey.use_by_provider_model_and_path) {
    if (group.values_size() == 3 && provider::SplitModelName(group.values(1)).tuned) {
      callers[group.values(0) + "/" + group.values(1)].insert(group.values(2).empty() ? "/" : group.values(2));
    }
  }

  AllAffected models;
  for (const auto& [model, paths] : callers) {
    models.push_back({std::string(schema::kModel), model, "used by " + absl::StrJoin(paths, ", ")});
  }
  return HasTeams(survey) ? models : AllAffected();
}

AllAffected FindOverridesOfOtherNames(const Survey& survey) {
  AllAffected overrides;
  for (const v1::ModelOverride& rule : survey.overrides) {
    const auto is_rejected = [&rule](const std::string& path) {
      const auto covers = [&path](const std::string& allowed) { return IsPathWithin(path, allowed); };
      return !rule.enabled() || (rule.has_user_paths() && std::ranges::none_of(rule.user_paths().values(), covers));
    };
    const std::set<std::string> models = UsedByOtherNames(survey, {rule.selector()}, is_rejected);
    if (!models.empty()) {
      overrides.push_back(
          {std::string(schema::kModelOverride), rule.selector(), "also rejects " + absl::StrJoin(models, ", ")});
    }
  }
  return overrides;
}

AllAffected FindBudgetsOfOtherNames(const Survey& survey) {
  AllAffected budgets;
  for (const Entity& budget : EnabledEntities(survey, schema::kModelBudget)) {
    std::vector<std::string> entries;
    for (const Entity& entry : budget.value("models", Entity::array())) {
      entries.push_back(entry.is_string() ? entry.get<std::string>() : "");
    }
    const std::set<std::string> models = UsedByOtherNames(survey, entries, [](const std::string&) { return true; });
    if (!models.empty()) {
      budgets.push_back(
          {std::string(schema::kModelBudget), NameOfLimit(budget), "also counts " + absl::StrJoin(models, ", ")});
    }
  }
  return budgets;
}

AllAffected FindReplacedProviders(const Survey& survey) {
  std::map<std::string, std::vector<std::string>> replacing_nodes;
  std::set<std::string> known_as_enabled;
  for (const NodeSurvey& node : survey.nodes) {
    for (const v1::ProviderStatus& provider : node.providers) {
      if (provider.source() == "stored" && provider.enabled()) {
        known_as_enabled.insert(provider.name());
      } else if (provider.source() != "stored" && survey.stored_providers.contains(provider.name())) {
        replacing_nodes[provider.name()].push_back(node.member.node_id());
      }
    }
  }

  AllAffected providers;
  for (const auto& [name, nodes] : replacing_nodes) {
    if (!known_as_enabled.contains(name)) {
      providers.push_back({std::string(schema::kProvider), name,
                           "is stored and may be disabled, and is replaced on " + absl::StrJoin(nodes, ", ")});
    }
  }
  return providers;
}

AllAffected FindWorkflowsWithoutFallback(const Survey& survey) {
  AllAffected workflows;
  for (const Entity& workflow : EnabledEntities(survey, schema::kWorkflow)) {
    if (const Entity features = workflow.value("features", Entity::object());
        features.is_object() && features.value("fallback", Entity()) == false) {
      workflows.push_back({std::string(schema::kWorkflow), TextOfEntity(workflow, "scope"), "has fallback: false"});
    }
  }
  return workflows;
}

AllAffected FindGuardrailsOfPeople(const Survey& survey) {
  std::set<std::string> parents;  // of the paths of people whose keys are on another path
  for (const v1::AuthKey& key : survey.keys) {
    parents.insert(key.user_path() == "/" ? "" : key.user_path());
  }

  AllAffected guardrails;
  for (const Entity& guardrail : EnabledEntities(survey, schema::kGuardrail)) {
    const std::string path = TextOfEntity(guardrail, "user_path");
    const auto is_of_person = [&path](const v1::UsageGroup& group) {
      return group.values_size() == 3 && group.values(2) == path;
    };
    const bool is_below_key = path.size() > 1 && parents.contains(path.substr(0, path.rfind('/')));
    const bool has_person =
        people::IsAddress(path) || std::ranges::any_of(survey.use_by_provider_model_and_path, is_of_person);
    if (is_below_key && has_person && !parents.contains(path)) {
      guardrails.push_back(
          {std::string(schema::kGuardrail), TextOfEntity(guardrail, "name"), "begins to check " + path});
    }
  }
  return guardrails;
}

AllAffected FindGuardrailsOfIdentifiers(const Survey& survey) {
  constexpr auto kTypes = std::to_array<std::string_view>({"sensitive_data", "pii_redact", "regex_block"});
  AllAffected guardrails;
  for (const Entity& guardrail : EnabledEntities(survey, schema::kGuardrail)) {
    const std::string type = TextOfEntity(guardrail, "type");
    const bool changes_requests =
        TextOfEntity(guardrail, "direction") != "output" && TextOfEntity(guardrail, "action") != "monitor";
    if (changes_requests && std::ranges::contains(kTypes, type)) {
      guardrails.push_back({std::string(schema::kGuardrail), TextOfEntity(guardrail, "name"), "has the type " + type});
    }
  }
  return guardrails;
}

AllAffected FindPresidioWithoutRoles(const Survey& survey) {
  AllAffected guardrails;
  for (const Entity& guardrail : survey.entities.at(schema::kGuardrail)) {
    const Entity config = guardrail.value("config", Entity::object());
    const bool states_roles = config.is_object() && !config.value("roles", Entity()).empty();
    if (TextOfEntity(guardrail, "type") == "presidio" && !states_roles) {
      guardrails.push_back(
          {std::string(schema::kGuardrail), TextOfEntity(guardrail, "name"), "checks only the role user"});
    }
  }
  return guardrails;
}

// A vendor's own server needs no other headers, but a proxy in front of it may.
AllAffected FindHostedProviders(const Survey& survey) {
  AllAffected providers;
  for (const v1::Provider& stored : survey.providers) {
    if (!provider::Known(stored.type()) || stored.base_url().empty()) {
      continue;
    }
    const provider::TypeInfo& type = provider::InfoOf(static_cast<provider::Type>(stored.type()));
    if (!type.self_hosted && stored.base_url() != type.base_url) {
      providers.push_back({std::string(schema::kProvider), stored.name(), "has a URL of its own"});
    }
  }
  return providers;
}

AllAffected FindProvidersWithUnpricedUse(const Survey& survey) {
  std::map<std::string, int64_t> unpriced;  // by provider
  for (const v1::UsageGroup& group : survey.use_by_provider_model_and_path) {
    unpriced[group.values().empty() ? "" : group.values(0)] += group.unpriced();
  }

  AllAffected providers;
  for (const v1::Provider& one : survey.providers) {
    const bool is_own =
        provider::Known(one.type()) && provider::InfoOf(static_cast<provider::Type>(one.type())).self_hosted;
    if (const int64_t requests = unpriced[one.name()]; requests > 0 && !is_own && !one.has_self_hosted()) {
      providers.push_back({std::string(schema::kProvider), one.name(),
                           absl::StrCat(requests, " unpriced requests in ", kSurveyedDays, " days")});
    }
  }
  return providers;
}

AllAffected FindRestrictedKeysOfTeams(const Survey& survey) {
  std::set<std::string> scopes;
  for (const std::string_view kind : {schema::kBudget, schema::kModelBudget, schema::kSessionCap}) {
    for (const Entity& limit : EnabledEntities(survey, kind)) {
      scopes.insert(TextOfEntity(limit, "scope"));
    }
  }

  AllAffected keys;
  for (const v1::AuthKey& key : survey.keys) {
    const bool has_lists = key.has_allowed_models() || key.has_allowed_providers() || !key.denied_models().empty();
    const bool has_limits = key.rate_limits().ByteSizeLong() > 0 || scopes.contains("key:" + key.id());
    const bool is_restricted = has_lists || has_limits || key.has_expires_at() || !key.enabled();
    if (is_restricted && !HasNoTeam(key)) {
      keys.push_back(AffectedKey(key, "in " + key.user_path()));
    }
  }
  return keys;
}

AllAffected FindNodesWithWarning(const Survey& survey, std::string_view start) {
  AllAffected nodes;
  for (const NodeSurvey& node : survey.nodes) {
    const auto warning =
        std::ranges::find_if(node.warnings, [start](const std::string& text) { return text.starts_with(start); });
    if (warning != node.warnings.end()) {
      nodes.push_back({"Node", node.member.node_id(), *warning});
    }
  }
  return nodes;
}

AllAffected FindUnreachableNodes(const Survey& survey) {
  AllAffected nodes;
  for (const NodeSurvey& node : survey.nodes) {
    if (!node.error.empty()) {
      nodes.push_back({"Node", node.member.node_id(), "was not checked: " + node.error});
    }
  }
  return nodes;
}

AllAffected FindBudgetsOfPeople(const Survey& survey) {
  AllAffected budgets;
  for (const std::string_view kind : {schema::kBudget, schema::kModelBudget}) {
    for (const Entity& budget : EnabledEntities(survey, kind)) {
      const std::string scope = TextOfEntity(budget, "scope");
      const std::string path = scope.starts_with("path:") ? scope.substr(scope.find(':') + 1) : "/";
      const auto is_its_team = [&path](const Entity& team) { return TextOfEntity(team, "path") == path; };
      const bool may_be_person = (path.rfind('/') > 0 || people::IsAddress(path)) && !path.ends_with("/*");
      if (may_be_person && std::ranges::none_of(survey.entities.at(schema::kTeam), is_its_team)) {
        budgets.push_back({std::string(kind), NameOfLimit(budget), "its path is not a declared team"});
      }
    }
  }
  return budgets;
}

AllAffected FindStoredCatalogs(const Survey& survey) {
  AllAffected lists;
  for (const Entity& list : survey.entities.at(schema::kCatalog)) {
    const bool is_imported = TextOfEntity(list, "source").starts_with("litellm ");
    lists.push_back({std::string(schema::kCatalog), TextOfEntity(list, "name"),
                     is_imported ? "was imported, and hides newer prices" : "no longer hides the built-in models"});
  }
  return lists;
}

AllAffected FindRegionalProviders(const Survey& survey) {
  AllAffected providers;
  for (const v1::Provider& stored : survey.providers) {
    const std::string& url = stored.base_url();
    const bool is_regional_vertex = url.contains("/locations/") && !url.contains("/locations/global");
    if (is_regional_vertex || url.contains(".api.openai.com")) {
      providers.push_back({std::string(schema::kProvider), stored.name(), "has a regional URL"});
    }
  }
  return providers;
}

// Version 0.6.0 does not record whether a 0 was written, so these may have been meant as one.
AllAffected FindCapsWithoutLimit(const Survey& survey) {
  AllAffected caps;
  for (const Entity& cap : EnabledEntities(survey, schema::kSessionCap)) {
    if (cap.value("limit_usd", Entity()).is_null() && cap.value("max_requests", Entity()).is_null()) {
      caps.push_back({std::string(schema::kSessionCap), NameOfLimit(cap), "limits neither cost nor requests"});
    }
  }
  return caps;
}

AllAffected FindDisabledKeys(const Survey& survey) {
  AllAffected keys;
  for (const v1::AuthKey& key : survey.keys) {
    if (!key.enabled()) {
      keys.push_back(AffectedKey(key, "is disabled"));
    }
  }
  return keys;
}

// A node warns of these when it reads its settings file.
AllAffected FindRejectedSettingsFiles(const Survey& survey) {
  AllAffected nodes;
  for (const NodeSurvey& node : survey.nodes) {
    for (const std::string& warning : node.warnings) {
      if (warning.contains(": has no value, which ") || warning.contains("loses its leading zeros")) {
        nodes.push_back({"Node", node.member.node_id(), warning});
      }
    }
  }
  return nodes;
}

constexpr auto kChangedDefaults = std::to_array<ChangedDefault>({
    {"limits-on-root", "Limits on / also count the keys without a team.",
     "A budget includes what these keys have spent in its current period. Raise it first if that would exhaust it, "
     "because it then stops every team.",
     FindKeysUnderRootLimits},
    {"keys-without-team", "A key without a team no longer reaches the teams' objects or the provider's account.",
     "Move the key into its team, or give it --provider-admin true if it administers the account.",
     FindKeysWithoutTeam},
    {"unowned-objects", "An object without an owner can only be read and used by its id.",
     "After the upgrade, give such objects to their teams with `aurora-ctl objects assign`.",
     FindProvidersWithUnownedObjects},
    {"personal-objects", "What a person uploads with a key of their own belongs to them.",
     "To share uploads with the team, use a key without an owner.", FindKeysOfPeople},
    {"tuned-models", "A tuned model belongs to the team of its job.",
     "A model that was tuned before the upgrade has no owner, so it runs for every key and is missing from lists. "
     "Give it to its team with `aurora-ctl objects assign`, and share it through an alias.",
     FindTunedModels},
    {"override-names", "An override that restricts knows a model under all its names.",
     "To keep one of the names open, give it an override of its own.", FindOverridesOfOtherNames},
    {"model-budget-names", "A model budget counts a model under all its names.",
     "Check that the budget has room, or name the provider in its models.", FindBudgetsOfOtherNames},
    {"stored-catalogs", "A stored Catalog adds to the built-in list.",
     "If it was imported, run `aurora-ctl catalog import` after the upgrade to get scheduled prices and surcharges.",
     FindStoredCatalogs},
    {"regional-surcharges", "The newer models cost 10 % more at a regional URL, as on the vendor's bill.",
     "Check that the budgets have room.", FindRegionalProviders},
    {"disabled-providers", "A node's variables no longer enable a stored provider that is disabled.",
     "Check the stored provider through a node without these variables, and enable or delete it.",
     FindReplacedProviders},
    {"no-fallback", "With fallback: false, no later order of an alias is used, even during an outage.",
     "Set fallback: true if these requests may go to the other targets.", FindWorkflowsWithoutFallback},
    {"guardrails-of-people", "A guardrail on a person's path checks that person.",
     "Disable the guardrail if it should not run.", FindGuardrailsOfPeople},
    {"guarded-identifiers",
     "What a guardrail finds in members such as user and metadata, or in a file's name, is replaced.",
     "To let a value pass, add it to the guardrail's allow list.", FindGuardrailsOfIdentifiers},
    {"presidio-roles", "A new Presidio guardrail must state its roles.",
     "Add roles to the files that describe it, or they cannot create it again.", FindPresidioWithoutRoles},
    {"forwarded-headers", "A hosted provider gets only the client headers on an allow list.",
     "If it needs others, name them in its forward_headers after the upgrade.", FindHostedProviders},
    {"estimated-costs", "What has no price at a hosted provider is charged an estimate, which budgets count.",
     "Store the prices, or set self_hosted on a provider that is your own server after the upgrade.",
     FindProvidersWithUnpricedUse},
    {"weak-master-key", "A master key that is easy to guess works only from loopback.",
     "Set AURORA_MASTER_KEY on every node to the output of `openssl rand -hex 32`.",
     [](const Survey& survey) { return FindNodesWithWarning(survey, "admin.master_key is easy to guess"); }},
    {"no-cluster-secret", "A cluster without a secret or a certificate admits no new nodes.",
     "Set AURORA_MASTER_KEY on every node to the output of `openssl rand -hex 32`. After the upgrade, that needs "
     "cluster.admit_unproven until every node has it.",
     [](const Survey& survey) { return FindNodesWithWarning(survey, "any host that reaches port"); }},
    {"unreachable-nodes", "A revocation exits with 8 while a member that may still serve lacks it.",
     "Repair the node and check again. If it will not return, remove it with `aurora-ctl nodes remove`.",
     FindUnreachableNodes},
    {"team-restrictions", "A team's administrator cannot lift the restrictions that its keys have today.",
     "An administrator with the role admin can. The team can still lift those that it sets after the upgrade.",
     FindRestrictedKeysOfTeams},
    {"explicit-zero",
     "In a file or a script, a session cap or a weight of 0 allows nothing, and a limit of 0 is rejected.",
     "What is stored keeps its meaning. Remove each 0 that stands for no limit or the default.", FindCapsWithoutLimit},
    {"disabled-keys", "A file with enabled: true no longer enables a key that was disabled in another way.",
     "If a pipeline is to enable the key, let it use --owner or run `aurora-ctl keys update NAME --enabled true`.",
     FindDisabledKeys},
    {"empty-restrictions", "A settings file with an empty restriction is rejected, and leading zeros stay in a text.",
     "Correct the lines. Until then, the upgraded node serves its stored policy and applies no edit of the file.",
     FindRejectedSettingsFiles},
    {"metrics-of-people", "Metrics no longer name a path that may be a person's.",
     "To keep the series of a team, declare it with `aurora-ctl teams create`.", FindBudgetsOfPeople},
});

}  // namespace

std::span<const ChangedDefault> ChangedDefaults() {
  return kChangedDefaults;
}

}  // namespace aurora::ctl
