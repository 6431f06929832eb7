#include "controlplane/admin/handlers/policy/references.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/admin/handlers/policy/ineffective.h"
#include "controlplane/admin/handlers/policy/model_spelling.h"
#include "controlplane/admin/handlers/policy/older_nodes.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/resolve.h"
#include "controlplane/policy/kinds/rules.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/config/value.h"
#include "shared/fields/stored_form.h"
#include "shared/provider/types.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// What a name must lead to.
enum class Want {
  kServing,  // something that can serve requests now
  kThere,    // something that exists, enabled or not
};

template <class Proto>
bool ReadValue(std::string_view value, Proto* out) {
  return out->ParseFromArray(value.data(), static_cast<int>(value.size()));
}

template <class Names>
std::string Suggestion(std::string_view name, const Names& names) {
  std::vector<std::string> candidates;
  candidates.reserve(names.size());
  for (const auto& each : names) {
    if constexpr (requires { each.first; }) {
      candidates.push_back(each.first);
    } else {
      candidates.push_back(each);
    }
  }
  const std::string nearest = config::Nearest(name, candidates);
  return nearest.empty() ? "" : "; did you mean " + nearest + "?";
}

// A provider whose list of models is not known yet may have any model.
bool ListsMissing(const KnownPolicy& policy) {
  return std::any_of(policy.providers.begin(), policy.providers.end(), [](const auto& item) {
    const KnownProvider& p = item.second;
    return p.enabled && !p.closed && p.reports && p.models.empty();
  });
}

// Whether a provider has a model of exactly this name. Such names may contain a slash.
bool HasModel(const KnownPolicy& policy, std::string_view name, Want want) {
  return std::any_of(policy.providers.begin(), policy.providers.end(), [&](const auto& item) {
    const auto registered = policy.models.find(item.first + "/" + std::string(name));
    const bool there = registered != policy.models.end();
    return want == Want::kThere
               ? there || item.second.models.contains(name)
               : item.second.enabled && (there ? registered->second : item.second.models.contains(name));
  });
}

std::string WhyNoProvider(const KnownPolicy& policy, std::string_view name) {
  return policy.providers.contains(name)
             ? ""
             : "no provider " + kinds::Quote(name) + " is here" + Suggestion(name, policy.providers);
}

std::string WhyNoBedrock(const KnownPolicy& policy, const std::string& name) {
  const auto known = policy.providers.find(name);
  return known == policy.providers.end()   ? WhyNoProvider(policy, name)
         : known->second.type != "bedrock" ? "provider " + name + " is not of type bedrock"
         : !known->second.enabled          ? "provider " + name + " is disabled"
                                           : "";
}

std::string WhyNotOf(const KnownPolicy& policy, std::string_view provider, std::string_view model, Want want) {
  const KnownProvider& known = policy.providers.find(provider)->second;
  const auto registered = policy.models.find(std::string(provider) + "/" + std::string(model));
  if (want == Want::kServing && !known.enabled) {
    return "provider " + std::string(provider) + " is disabled";
  }
  if (registered != policy.models.end()) {
    return want == Want::kThere || registered->second ? "" : "model " + registered->first + " is disabled";
  }
  return !known.closed || known.models.contains(model) ? ""
                                                       : "provider " + std::string(provider) + " does not list " +
                                                             kinds::Quote(model) + Suggestion(model, known.models);
}

// This is worth a warning even while the models of some provider are not known.
std::string WhyOtherCase(const KnownPolicy& policy, std::string_view pattern, bool aliases) {
  const std::string meant = Respelled(policy, pattern, aliases);
  return meant.empty() ? ""
                       : kinds::Quote(pattern) +
                             " matches no known model, because names are case-sensitive; did you mean " + meant + "?";
}

// Why `name`, "provider/model" or "model", leads to no model; "": it does, or nobody can know.
std::string WhyNoModel(const KnownPolicy& policy, std::string_view name, Want want) {
  if (HasModel(policy, name, want)) {
    return "";
  }
  if (std::string why = WhyOtherCase(policy, name, false); !why.empty()) {
    return why;
  }
  const size_t slash = name.find('/');
  if (slash != std::string_view::npos) {
    const std::string_view provider = name.substr(0, slash);
    if (policy.providers.contains(provider)) {
      return WhyNotOf(policy, provider, name.substr(slash + 1), want);
    }
    std::string why = WhyNoProvider(policy, provider);
    // "maker/model" can be the whole name of a model that a provider has not reported yet.
    return ListsMissing(policy) && !why.ends_with('?') ? "" : why;
  }
  if (ListsMissing(policy)) {
    return "";
  }
  NameSet all;
  for (const auto& [provider, known] : policy.providers) {
    all.insert(known.models.begin(), known.models.end());
  }
  for (const auto& [qualified, enabled] : policy.models) {
    all.insert(qualified.substr(qualified.find('/') + 1));
  }
  return (all.contains(name) ? "model " + std::string(name) + " is disabled"
                             : "no provider here has a model " + kinds::Quote(name) + Suggestion(name, all));
}

// Why a pattern of a Capacity matches no model; "": it matches one, or the provider's models are not known.
std::string WhyNoMatch(const KnownPolicy& policy, std::string_view pattern) {
  const bool prefix = pattern.ends_with('*');
  pattern.remove_suffix(prefix ? 1 : 0);
  const std::string_view provider = pattern.substr(0, pattern.find('/'));
  const std::string_view model = pattern.substr(pattern.find('/') + 1);
  const auto known = policy.providers.find(provider);
  if (known == policy.providers.end()) {
    return WhyNoProvider(policy, provider);
  }
  const auto matches = [prefix](std::string_view name, std::string_view text) {
    return prefix ? name.starts_with(text) : name == text;
  };
  const NameSet& models = known->second.models;
  const auto listed = models.lower_bound(model);
  const auto registered = policy.models.lower_bound(pattern);
  if (models.empty() || (listed != models.end() && matches(*listed, model)) ||
      (registered != policy.models.end() && matches(registered->first, pattern))) {
    return "";
  }
  return "provider " + std::string(provider) +
         (prefix ? " lists no model that begins with " + kinds::Quote(model)
                 : " does not list " + kinds::Quote(model) + Suggestion(model, models));
}

// The selector of the override that closes the model to everybody; "": none does. Only the most specific one counts, as
// in dataplane/routing/auth/access.h.
std::string ClosedBy(const KnownPolicy& policy, const std::string& provider, const std::string& model) {
  for (const std::string& selector : {absl::StrCat(provider, "/", model), model, provider + "/", std::string("/")}) {
    if (const auto found = policy.overrides.find(selector); found != policy.overrides.end()) {
      return found->second ? "" : selector;
    }
  }
  return "";
}

// Why nobody may use `name`, at whichever provider it may be; "": somebody may.
std::string WhyClosed(const KnownPolicy& policy, const std::string& name) {
  const size_t slash = name.find('/');
  const bool qualified = slash != std::string::npos && policy.providers.contains(name.substr(0, slash));
  std::string selector;
  for (const auto& [provider, known] : policy.providers) {
    const bool named = qualified && name.substr(0, slash) == provider;
    const bool has = known.models.contains(name) || policy.models.contains(absl::StrCat(provider, "/", name));
    const bool may_have = !qualified && !known.closed && known.reports && known.models.empty();
    if (known.enabled && (named || has || may_have)) {
      selector = ClosedBy(policy, provider, named ? name.substr(slash + 1) : name);
      if (selector.empty()) {
        return "";
      }
    }
  }
  return selector.empty() ? "" : "the model override " + kinds::Quote(selector) + " denies it to all keys";
}

class Collector {
 public:
  // `id`: of the row that is checked.
  Collector(const KnownPolicy& policy, std::string_view id, std::vector<std::string>& out)
      : policy_(policy), id_(id), out_(out) {}

  void Add(std::string_view field, const std::string& why, std::string_view consequence = "") {
    if (!why.empty()) {
      const std::string_view tail = why.ends_with('?') ? "" : consequence;  // the question is enough
      out_.push_back(std::string(field) + ": " + why + std::string(tail));
    }
  }

  void AliasTarget(const std::string& field, const std::string& model) {
    if (model.ends_with('*')) {
      Add(field, WhyNoMatch(policy_, model), ", so this target may not serve");
      return;
    }
    const std::string why = WhyNoModel(policy_, model, Want::kServing);
    const bool alias = !why.empty() && model != id_ && policy_.aliases.contains(model);
    Add(field, alias ? kinds::Quote(model) + " is an alias, and a target must be a model" : why,
        ", so this target cannot serve");
    if (why.empty()) {
      Add(field, WhyClosed(policy_, model), ", so this target cannot serve");
    }
  }

  // `holder`: an alias or one of its rules. `prefix`: its path in warnings.
  template <class Holder>
  void AliasTargets(const std::string& prefix, const Holder& holder) {
    for (int i = 0; i < holder.targets_size(); ++i) {
      const std::string field = prefix + kinds::Indexed("targets", i);
      AliasTarget(field + ".model", holder.targets(i).model());
      Regions(field + ".only_in_regions", holder.targets(i).only_in_regions(), ", so no node uses this target");
    }
    for (int i = 0; i < holder.context_window_fallbacks_size(); ++i) {
      AliasTarget(prefix + kinds::Indexed("context_window_fallbacks", i), holder.context_window_fallbacks(i));
    }
    for (int i = 0; i < holder.content_policy_fallbacks_size(); ++i) {
      AliasTarget(prefix + kinds::Indexed("content_policy_fallbacks", i), holder.content_policy_fallbacks(i));
    }
    if (!holder.search_model().empty()) {
      AliasTarget(prefix + "search_model", holder.search_model());
    }
  }

  void Alias(const v1::AliasSpec& spec) {
    AliasTargets("", spec);
    for (int i = 0; i < spec.rules_size(); ++i) {
      const v1::AliasRule& rule = spec.rules(i);
      const std::string field = kinds::Indexed("rules", i);
      AliasTargets(field + ".", rule);
      if (!rule.user_path().empty()) {
        UserPath(field + ".user_path", rule.user_path(), /*of_key=*/false);
      }
      const auto begin = spec.rules().begin();
      const auto hiding = std::find_if(begin, begin + i, [&rule](const auto& earlier) { return Hides(earlier, rule); });
      if (hiding != begin + i) {
        Add(field, kinds::Indexed("rules", static_cast<int>(hiding - begin)) + " matches all its requests first",
            ", so this rule never applies; move it up");
      }
    }
  }

  // One node of such a region is enough.
  template <class Names>
  void Regions(const std::string& field, const Names& only_in, std::string_view consequence) {
    const bool anywhere = std::any_of(only_in.begin(), only_in.end(), [this](const std::string& region) {
      return policy_.regions.contains(absl::AsciiStrToLower(region));
    });
    if (!only_in.empty() && !policy_.regions.empty() && !anywhere) {
      const std::string& region = only_in.Get(0);
      const std::string meant = Suggestion(absl::AsciiStrToLower(region), policy_.regions);
      Add(field, "no node is in the region " + kinds::Quote(region) + meant, consequence);
    }
  }

  void Provider(const v1::ProviderSpec& spec) {
    if (!spec.enabled()) {
      return;
    }
    Regions("only_in_regions", spec.only_in_regions(), ", so no node uses this provider");
    // A server at an address of its own may want no key. The makers' own servers all do.
    const std::string_view home =
        provider::Known(spec.type()) ? provider::InfoOf(static_cast<provider::Type>(spec.type())).base_url : "";
    if (spec.credentials().empty() && spec.base_url().empty() && home.starts_with("https://")) {
      Add("credentials", "there is no api_key, which " + spec.name() + " requires", ", so this provider cannot serve");
    }
  }

  // `entry`: as in the lists of a key, see dataplane/routing/auth/access.h.
  void Pattern(const std::string& field, std::string_view entry) {
    if (const std::string why = WhyOtherCase(policy_, entry, true); !why.empty()) {
      Add(field, why);
      return;
    }
    const bool prefix = entry.ends_with('*');
    entry.remove_suffix(prefix ? 1 : 0);
    const size_t slash = entry.find('/');
    if ((prefix && slash == std::string_view::npos) || MatchesAlias(policy_, entry)) {
      return;
    }
    if (prefix || slash == entry.size() - 1) {
      const std::string why = WhyNoProvider(policy_, entry.substr(0, slash));
      Add(field, prefix && ListsMissing(policy_) && !why.ends_with('?') ? "" : why, ", so this matches nothing");
    } else {
      const std::string why = WhyNoModel(policy_, entry, Want::kThere);
      const std::string meant = why.ends_with('?') ? "" : MistypedName(policy_, entry);
      Add(field, meant.empty() ? why : kinds::Quote(entry) + " is no known model; did you mean " + meant + "?",
          ", so this matches nothing");
    }
  }

  void DeniedPattern(const std::string& field, std::string_view entry) {
    if (const std::string meant = Respelled(policy_, entry, /*aliases=*/true); !meant.empty()) {
      Add(field,
          kinds::Quote(entry) + " is in another case, and aliases are case-sensitive; did you mean " + meant + "?");
    } else if (!DeniesKnownModel(policy_, entry)) {
      Pattern(field, entry);
    }
  }

  void BudgetModels(const v1::ModelBudgetSpec& spec) {
    for (int i = 0; i < spec.models_size(); ++i) {
      const std::string& pattern = spec.models(i);
      if (IsOnlyAlias(policy_, pattern)) {
        Add(kinds::Indexed("models", i), kinds::Quote(pattern) + " is an alias",
            ", so this matches nothing; name its targets");
      }
      Pattern(kinds::Indexed("models", i), pattern);
    }
  }

  void UserPath(std::string_view field, std::string_view path, bool of_key) {
    if (policy_.paths != nullptr) {
      const std::string conflict = policy_.paths->Conflict(path, of_key);
      Add(field, conflict.empty() ? policy_.paths->NearMiss(path, of_key) : conflict);
    }
  }

  void LimitedPath(std::string_view path) {
    UserPath("scope", path, false);
    if (policy_.paths != nullptr) {
      Add("scope", policy_.paths->MovesPerson(path));
    }
  }

  template <class Spec>
  void ModelRules(const Spec& spec) {
    for (int i = 0; i < spec.allowed_providers().values_size(); ++i) {
      const std::string& provider = spec.allowed_providers().values(i);
      Add(kinds::Indexed("allowed_providers", i), provider == "*" ? "" : WhyNoProvider(policy_, provider));
    }
    for (int i = 0; i < spec.allowed_models().values_size(); ++i) {
      Pattern(kinds::Indexed("allowed_models", i), spec.allowed_models().values(i));
    }
    for (int i = 0; i < spec.denied_models_size(); ++i) {
      DeniedPattern(kinds::Indexed("denied_models", i), spec.denied_models(i));
    }
  }

  void Team(const v1::TeamSpec& spec) {
    UserPath("path", spec.path(), false);
    ModelRules(spec);
  }

  void Key(const v1::AuthKeyResolved& key) {
    const v1::AuthKeySpec& spec = key.spec();
    if (!key.enabled() || key.has_deactivated_at()) {
      return;
    }
    if (spec.secrets().empty()) {
      out_.push_back("has no secret yet; `aurora-ctl keys rotate " + std::string(id_) +
                     "` generates one and shows it once");
    }
    UserPath("user_path", spec.user_path(), true);
    ModelRules(spec);
    for (int i = 0; i < spec.tools_size(); ++i) {
      ToolPattern(kinds::Indexed("tools", i), spec.tools(i));
    }
  }

  void ToolPattern(const std::string& field, const std::string& pattern) {
    const std::string server = pattern.substr(0, pattern.find('/'));
    if (pattern != "*" && !policy_.mcp_servers.contains(server)) {
      Add(field, "no MCP server " + kinds::Quote(server) + " is here" + Suggestion(server, policy_.mcp_servers),
          ", so this matches nothing");
    }
  }

  void Model(const v1::ModelSpec& spec) {
    Add("provider", WhyNoProvider(policy_, spec.provider()), ", so this model cannot serve");
  }

  void Capacity(const v1::CapacitySpec& spec) {
    for (int i = 0; spec.enabled() && i < spec.models_size(); ++i) {
      Add(kinds::Indexed("models", i), WhyNoMatch(policy_, spec.models(i)), ", so this matches nothing");
      Add(kinds::Indexed("models", i), policy_.capacities.Overlap(spec.name(), spec.models(i)));
    }
  }

  template <class Spec>
  void Selector(const Spec& spec) {
    // `aurora run --demo` leaves a price behind, which is no mistake of whoever later starts without the demo.
    const bool is_demo_price = std::is_same_v<Spec, v1::PricingSpec> && spec.selector() == "demo";
    if (!is_demo_price && spec.selector() != "/" && !spec.selector().starts_with("mcp:")) {
      Pattern("selector", spec.selector());
    }
  }

  void Guardrail(const v1::GuardrailSpec& spec) {
    if (const std::string& model = spec.llm_judge().model(); spec.has_llm_judge() && !policy_.aliases.contains(model)) {
      Add("config.model", WhyNoModel(policy_, model, Want::kServing), ", so this judge cannot run");
    }
    const v1::OpenAiModerationConfig& moderation = spec.openai_moderation();
    const std::string& detector = spec.has_llama_guard() ? spec.llama_guard().model() : moderation.model();
    if (!detector.empty() && moderation.url().empty() && !policy_.aliases.contains(detector)) {
      Add("config.model", WhyNoModel(policy_, detector, Want::kServing), ", so this guardrail cannot run");
    }
    if (spec.has_bedrock_guardrail()) {
      Add("config.provider", WhyNoBedrock(policy_, spec.bedrock_guardrail().provider()),
          ", so this guardrail cannot run");
    }
  }

  void Workflow(const v1::WorkflowSpec& spec) {
    for (const std::string_view feature : kinds::WorkflowRules::OffByOldDefault(spec)) {
      Add("features." + std::string(feature),
          "is off, which was the default of the version that stored this workflow; write it again with true or false");
    }
    if (!spec.provider().empty() && !spec.provider().starts_with("mcp:")) {
      Add("provider", WhyNoProvider(policy_, spec.provider()));
      if (policy_.providers.contains(spec.provider())) {
        Add("model", WhyOtherCase(policy_, spec.model(), true));
      }
    }
    for (int i = 0; i < spec.guardrails_size(); ++i) {
      const std::string& ref = spec.guardrails(i).ref();
      if (!policy_.guardrails.contains(ref)) {
        out_.push_back(kinds::Indexed("guardrails", i) + ".ref: no guardrail " + kinds::Quote(ref) +
                       " here; a workflow whose guardrail is missing fails closed" +
                       Suggestion(ref, policy_.guardrails));
      }
    }
    for (int i = 0; i < spec.exempt_guardrails_size(); ++i) {
      if (const std::string& name = spec.exempt_guardrails(i); !policy_.guardrails.contains(name)) {
        Add(kinds::Indexed("exempt_guardrails", i),
            "no guardrail " + kinds::Quote(name) + " here" + Suggestion(name, policy_.guardrails));
      }
    }
  }

 private:
  const KnownPolicy& policy_;
  std::string_view id_;
  std::vector<std::string>& out_;
};

template <class Spec, void (Collector::*kCheck)(const Spec&)>
void CheckAs(Collector& collector, std::string_view value) {
  if (Spec spec; ReadValue(value, &spec)) {
    (collector.*kCheck)(spec);
  }
}

bool AlwaysMayWarn(std::string_view /*value*/) {
  return true;
}

bool ProviderMayWarn(std::string_view value) {
  v1::ProviderSpec provider;
  return ReadValue(value, &provider) &&
         (!provider.only_in_regions().empty() || provider.credentials().empty() || !provider.models().empty());
}

// Most keys name nothing, and there may be many.
bool KeyMayWarn(std::string_view value) {
  v1::AuthKeyResolved key;
  return ReadValue(value, &key) && (key.spec().has_allowed_models() || key.spec().has_allowed_providers() ||
                                    !key.spec().denied_models().empty() || !key.spec().tools().empty() ||
                                    key.spec().secrets().empty() || !key.spec().user_path().empty());
}

struct NameCheck {
  std::string_view kind;
  bool (*may_warn)(std::string_view value);  // false saves a write the trip to the ReferenceFinder's thread
  void (*check)(Collector& collector, std::string_view value);
};

// In the order in which the warnings of the whole policy are listed.
constexpr std::array kNameChecks = {
    NameCheck{schema::kProvider, ProviderMayWarn, CheckAs<v1::ProviderSpec, &Collector::Provider>},
    NameCheck{schema::kModel, AlwaysMayWarn, CheckAs<v1::ModelSpec, &Collector::Model>},
    NameCheck{schema::kAlias, AlwaysMayWarn, CheckAs<v1::AliasSpec, &Collector::Alias>},
    NameCheck{schema::kCapacity, AlwaysMayWarn, CheckAs<v1::CapacitySpec, &Collector::Capacity>},
    NameCheck{schema::kModelOverride, AlwaysMayWarn,
              CheckAs<v1::ModelOverrideSpec, &Collector::Selector<v1::ModelOverrideSpec>>},
    NameCheck{schema::kGuardrail, AlwaysMayWarn, CheckAs<v1::GuardrailSpec, &Collector::Guardrail>},
    NameCheck{schema::kWorkflow, AlwaysMayWarn, CheckAs<v1::WorkflowSpec, &Collector::Workflow>},
    NameCheck{schema::kTeam, AlwaysMayWarn, CheckAs<v1::TeamSpec, &Collector::Team>},
    NameCheck{schema::kAuthKey, KeyMayWarn, CheckAs<v1::AuthKeyResolved, &Collector::Key>},
    NameCheck{schema::kPricing, AlwaysMayWarn, CheckAs<v1::PricingSpec, &Collector::Selector<v1::PricingSpec>>},
};
static_assert(schema::HasRowPerKind(kNameChecks, &NameCheck::kind,
                                    [](const schema::KindInfo& info) {
                                      return info.references == schema::References::kNames;
                                    }),
              "every kind with References::kNames needs a check");

const NameCheck* FindNameCheck(std::string_view kind) {
  const auto* const found =
      std::find_if(kNameChecks.begin(), kNameChecks.end(), [kind](const NameCheck& row) { return row.kind == kind; });
  return found == kNameChecks.end() ? nullptr : found;
}

bool RefersToScope(std::string_view kind) {
  return schema::InfoOfKind(kind).references == schema::References::kScope;
}

}  // namespace

bool Hides(const v1::AliasRule& earlier, const v1::AliasRule& later) {
  const bool covers_path = earlier.user_path().empty() || access::Covers(earlier.user_path(), later.user_path());
  const bool covers_tag = earlier.tag().empty() || earlier.tag() == later.tag();
  return covers_path && covers_tag && earlier.above_input_tokens() <= later.above_input_tokens();
}

bool MatchesAlias(const KnownPolicy& policy, std::string_view name) {
  for (size_t size = 0; size < name.size(); ++size) {
    if (policy.aliases.contains(std::string(name.substr(0, size)) + "*")) {
      return true;
    }
  }
  return policy.aliases.contains(name);
}

bool IsOnlyAlias(const KnownPolicy& policy, const std::string& name) {
  return policy.aliases.contains(name) && !WhyNoModel(policy, name, Want::kThere).empty();
}

std::vector<std::string_view> KindsWithNames() {
  std::vector<std::string_view> out;
  out.reserve(kNameChecks.size());
  for (const NameCheck& row : kNameChecks) {
    out.push_back(row.kind);
  }
  return out;
}

std::string ScopeOf(std::string_view kind, std::string_view value) {
  return RefersToScope(kind) ? kinds::ScopeOf(kind, value).value_or("") : "";
}

bool MayWarn(std::string_view kind, std::string_view value) {
  const NameCheck* const names = FindNameCheck(kind);
  return (names != nullptr ? names->may_warn(value) : RefersToScope(kind)) || MayBeIgnored(kind, value) ||
         !IneffectiveParts(kind, value).empty();
}

std::vector<std::string> WarningsOf(const KnownPolicy& policy, std::string_view kind, std::string_view id,
                                    std::string_view value) {
  std::vector<std::string> out = IgnoredFieldWarnings(policy.older_members, kind, value);
  Collector collect(policy, id, out);
  if (const NameCheck* const names = FindNameCheck(kind); names != nullptr) {
    names->check(collect, fields::FromStoredForm(kind, value));
    return out;
  }
  const std::string scope = ScopeOf(kind, value);
  const std::string name = scope.substr(scope.find(':') + 1);
  if (scope.starts_with("path:")) {
    collect.LimitedPath(name);
  }
  if (kind == schema::kModelBudget) {
    CheckAs<v1::ModelBudgetSpec, &Collector::BudgetModels>(collect, value);
  }
  // A declared team is meant, even before its first key.
  const bool of_team = policy.paths != nullptr && policy.paths->IsTeam(name.substr(0, name.rfind("/*")));
  if (policy.idle.contains(scope) && !of_team) {
    collect.Add("scope",
                scope.starts_with("key:") ? "no API key " + kinds::Quote(name) + " is here"
                                          : "no API key has the user path " + name + " or one below it",
                ", so this limits nothing yet");
  }
  return out;
}

}  // namespace aurora::admin
