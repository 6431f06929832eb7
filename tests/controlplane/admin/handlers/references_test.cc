// What a row names and does not find, over tables of the policy.
#include "controlplane/admin/handlers/policy/references.h"

#include "aurora/v1/policy.pb.h"
#include "controlplane/policy/kinds/rules.h"
#include "shared/schema/kinds.h"
#include "tests/support/test.h"

namespace aurora::admin {
namespace {

using Lines = std::vector<std::string>;

void AddProvider(KnownPolicy& policy, const std::string& name, const std::vector<std::string>& models, bool enabled) {
  v1::ProviderSpec spec;
  spec.set_name(name);
  spec.set_type(v1::PROVIDER_TYPE_OPENAI);
  spec.set_enabled(enabled);
  spec.mutable_models()->Assign(models.begin(), models.end());
  policy.Apply(schema::kProvider, name, spec.SerializeAsString());
}

// openai serves two models, old is disabled, and llama lists what it has reported.
KnownPolicy Small() {
  KnownPolicy policy;
  AddProvider(policy, "openai", {"gpt-4o", "gpt-4o-mini"}, true);
  AddProvider(policy, "old", {"m"}, false);
  AddProvider(policy, "llama", {}, true);
  policy.SetReported(std::vector<std::pair<std::string, std::string>>{{"llama", "meta/llama-3"}});
  policy.Apply(schema::kAlias, "fast", "");
  policy.Apply(schema::kGuardrail, "no-secrets", "");
  return policy;
}

Lines Alias(const KnownPolicy& policy, const std::string& target) {
  v1::AliasSpec spec;
  spec.set_name("a");
  spec.add_targets()->set_model(target);
  return WarningsOf(policy, schema::kAlias, "a", spec.SerializeAsString());
}

TEST_CASE("an alias is warned of a target that no provider can serve, with the name that was meant") {
  const KnownPolicy policy = Small();
  for (const char* good : {"openai/gpt-4o", "gpt-4o", "meta/llama-3", "llama/meta/llama-3", "llama/anything"}) {
    CAPTURE(good);
    CHECK(Alias(policy, good).empty());
  }
  CHECK(Alias(policy, "opeani/gpt-4o") ==
        Lines{"targets[0].model: no provider \"opeani\" is here; did you mean openai?"});
  CHECK(Alias(policy, "openai/gpt-4") ==
        Lines{"targets[0].model: provider openai does not list \"gpt-4\"; did you mean gpt-4o?"});
  CHECK(Alias(policy, "gpt-4o-mni") ==
        Lines{"targets[0].model: no provider here has a model \"gpt-4o-mni\"; did you mean gpt-4o-mini?"});
  CHECK(Alias(policy, "old/m") == Lines{"targets[0].model: provider old is disabled, so this target cannot serve"});
  CHECK(Alias(policy, "fast") ==
        Lines{"targets[0].model: \"fast\" is an alias, and a target must be a model, so this target cannot serve"});
}

TEST_CASE("a provider without a key is told, unless its server may want none") {
  v1::ProviderSpec spec;
  spec.set_name("claude");
  spec.set_type(v1::PROVIDER_TYPE_ANTHROPIC);
  spec.set_enabled(true);
  const auto warnings = [&spec] {
    const std::string value = spec.SerializeAsString();
    return MayWarn(schema::kProvider, value) ? WarningsOf(Small(), schema::kProvider, "claude", value) : Lines{};
  };
  CHECK(warnings() == Lines{"credentials: there is no api_key, which claude requires, so this provider cannot serve"});
  spec.set_type(v1::PROVIDER_TYPE_OLLAMA);
  CHECK(warnings().empty());
  spec.set_type(v1::PROVIDER_TYPE_ANTHROPIC);
  spec.set_base_url("http://127.0.0.1:9400");
  CHECK(warnings().empty());
  spec.clear_base_url();
  spec.add_credentials()->set_id("main");
  CHECK(warnings().empty());
}

TEST_CASE("a limit or budget that covers no key is told, because nothing would ever be refused by it") {
  KnownPolicy policy = Small();
  v1::BudgetSpec budget;
  budget.set_scope("path:/serach");
  const auto warnings = [&] { return WarningsOf(policy, schema::kBudget, "b", budget.SerializeAsString()); };
  CHECK(warnings().empty());
  policy.idle = {"path:/serach", "key:gone"};
  CHECK(warnings() == Lines{"scope: no API key has the user path /serach or one below it, so this limits nothing yet"});
  budget.set_scope("key:gone");
  CHECK(warnings() == Lines{"scope: no API key \"gone\" is here, so this limits nothing yet"});
  v1::RateLimitSpec limit;
  limit.set_scope("path:/serach");
  CHECK(MayWarn(schema::kRateLimit, limit.SerializeAsString()));
  CHECK(WarningsOf(policy, schema::kRateLimit, "l", limit.SerializeAsString()).size() == 1);
}

TEST_CASE("a registered model that is disabled serves nobody, and a deleted provider is gone") {
  KnownPolicy policy = Small();
  v1::ModelSpec model;
  model.set_id("gpt-4o");
  model.set_provider("openai");
  policy.Apply(schema::kModel, "openai/gpt-4o", model.SerializeAsString());
  CHECK(Alias(policy, "openai/gpt-4o") ==
        Lines{"targets[0].model: model openai/gpt-4o is disabled, so this target cannot serve"});
  policy.Apply(schema::kProvider, "openai", std::nullopt);
  CHECK(Alias(policy, "openai/gpt-4o-mini").size() == 1);
}

void Override(KnownPolicy& policy, const std::string& selector, bool enabled) {
  v1::ModelOverrideSpec spec;
  spec.set_selector(selector);
  spec.set_enabled(enabled);
  policy.Apply(schema::kModelOverride, selector, spec.SerializeAsString());
}

TEST_CASE("an alias is warned of a target that an override closes to everybody") {
  const std::string selector = GENERATE("/", "openai/", "gpt-4o", "openai/gpt-4o");
  const std::string target = GENERATE("gpt-4o", "openai/gpt-4o");
  KnownPolicy policy = Small();
  Override(policy, selector, false);
  CHECK(Alias(policy, target) == Lines{"targets[0].model: the model override \"" + selector +
                                       "\" denies it to all keys, so this target cannot serve"});
  policy.Apply(schema::kModelOverride, selector, std::nullopt);
  CHECK(Alias(policy, target).empty());
}

TEST_CASE("a target is open if the most specific override opens it to somebody, at any provider") {
  KnownPolicy policy = Small();
  Override(policy, "openai/", false);
  AddProvider(policy, "second", {"gpt-4o"}, true);
  CHECK(Alias(policy, "gpt-4o").empty());
  v1::ModelOverrideSpec spec;
  spec.set_enabled(true);
  spec.mutable_user_paths();
  policy.Apply(schema::kModelOverride, "openai/gpt-4o", spec.SerializeAsString());
  CHECK(Alias(policy, "openai/gpt-4o").size() == 1);
  spec.mutable_user_paths()->add_values("/team");
  policy.Apply(schema::kModelOverride, "openai/gpt-4o", spec.SerializeAsString());
  CHECK(Alias(policy, "openai/gpt-4o").empty());
}

TEST_CASE("a price is warned of a selector that names nothing") {
  const auto warnings = [](const char* selector) {
    v1::PricingSpec spec;
    spec.set_selector(selector);
    const std::string value = spec.SerializeAsString();
    return MayWarn(schema::kPricing, value) ? WarningsOf(Small(), schema::kPricing, "p", value) : Lines{};
  };
  CHECK(warnings("opeani/demo") == Lines{"selector: no provider \"opeani\" is here; did you mean openai?"});
  for (const char* good : {"/", "openai/", "openai/gpt-4o", "gpt-4o", "old/m"}) {
    CHECK(warnings(good).empty());
  }
}

TEST_CASE("nobody is warned of a name that a provider may still report") {
  KnownPolicy policy = Small();
  AddProvider(policy, "new", {}, true);
  CHECK(Alias(policy, "some-model").empty());
  CHECK(Alias(policy, "maker/some-model").empty());
  CHECK(Alias(policy, "opeani/gpt-4o").size() == 1);  // near to a provider, so it is a typing mistake
}

TEST_CASE("a key is warned of lists that name nothing, unless it is off") {
  const KnownPolicy policy = Small();
  v1::AuthKeyResolved key;
  key.set_enabled(true);
  key.mutable_spec()->add_secrets()->set_sha256("x");
  for (const char* entry : {"fast", "openai/*", "openai/", "gpt*", "*", "old/m", "opeani/*", "gpt-5"}) {
    key.mutable_spec()->mutable_allowed_models()->add_values(entry);
  }
  key.mutable_spec()->mutable_allowed_providers()->add_values("llma");
  const auto warnings = [&] { return WarningsOf(policy, schema::kAuthKey, "ci", key.SerializeAsString()); };
  CHECK(warnings() == Lines{"allowed_providers[0]: no provider \"llma\" is here; did you mean llama?",
                            "allowed_models[6]: no provider \"opeani\" is here; did you mean openai?",
                            "allowed_models[7]: no provider here has a model \"gpt-5\"; did you mean gpt-4o?"});
  key.set_enabled(false);
  CHECK(warnings().empty());
  v1::AuthKeyResolved bare;
  bare.set_enabled(true);
  CHECK(WarningsOf(policy, schema::kAuthKey, "ci", bare.SerializeAsString()) ==
        Lines{"has no secret yet; `aurora-ctl keys rotate ci` generates one and shows it once"});
}

TEST_CASE("workflows, judges, registered models and overrides are looked at too") {
  const KnownPolicy policy = Small();
  v1::WorkflowSpec workflow;
  workflow.add_guardrails()->set_ref("no-secrts");
  CHECK(WarningsOf(policy, schema::kWorkflow, "w", workflow.SerializeAsString()) ==
        Lines{"guardrails[0].ref: no guardrail \"no-secrts\" here; a workflow whose guardrail is missing fails closed; "
              "did you mean no-secrets?"});
  v1::GuardrailSpec judge;
  judge.mutable_llm_judge()->set_model("old/m");
  CHECK(WarningsOf(policy, schema::kGuardrail, "g", judge.SerializeAsString()) ==
        Lines{"config.model: provider old is disabled, so this judge cannot run"});
  v1::ModelSpec model;
  model.set_provider("nowhere-at-all");
  CHECK(WarningsOf(policy, schema::kModel, "nowhere-at-all/m", model.SerializeAsString()) ==
        Lines{"provider: no provider \"nowhere-at-all\" is here, so this model cannot serve"});
  v1::ModelOverrideSpec rule;
  rule.set_selector("opena/");
  CHECK(WarningsOf(policy, schema::kModelOverride, "opena/", rule.SerializeAsString()) ==
        Lines{"selector: no provider \"opena\" is here; did you mean openai?"});
}

TEST_CASE("a stored workflow is warned of what an old default may have switched off, until it is written again") {
  v1::WorkflowSpec spec;  // as 0.2.0 stored {audit: true, usage: false}
  v1::WorkflowFeatures* const features = spec.mutable_features();
  features->set_audit(true);
  features->set_keeps_texts(true);
  features->set_usage(false);
  features->set_budget(false);
  features->set_guardrails(false);
  const Lines before = WarningsOf(Small(), schema::kWorkflow, "w", spec.SerializeAsString());
  REQUIRE(before.size() == 2);
  CHECK(before[0].starts_with("features.guardrails: is off"));
  CHECK(before[1].starts_with("features.budget: is off"));
  REQUIRE(kinds::WorkflowRules::Complete("/", 0, &spec).ok());
  CHECK(WarningsOf(Small(), schema::kWorkflow, "w", spec.SerializeAsString()).empty());
  CHECK((features->keeps_texts() && !features->guardrails() && !features->budget()));
}

TEST_CASE("a region without a node is told, whatever its case, and only if the members' regions are known") {
  KnownPolicy policy = Small();
  v1::ProviderSpec provider;
  provider.set_enabled(true);
  provider.add_only_in_regions("EU-wset");
  const auto warnings = [&] { return WarningsOf(policy, schema::kProvider, "azure", provider.SerializeAsString()); };
  CHECK(warnings().empty());
  policy.regions = {"eu-west", "us-east"};
  CHECK(warnings() == Lines{"only_in_regions: no node is in the region \"EU-wset\"; did you mean eu-west?"});
  provider.add_only_in_regions("US-East");
  CHECK(warnings().empty());
  v1::AliasSpec alias;
  alias.add_targets()->set_model("openai/gpt-4o");
  alias.mutable_targets(0)->add_only_in_regions("asia-south");
  CHECK(WarningsOf(policy, schema::kAlias, "a", alias.SerializeAsString()) ==
        Lines{"targets[0].only_in_regions: no node is in the region \"asia-south\", so no node uses this target"});
}

}  // namespace
}  // namespace aurora::admin
