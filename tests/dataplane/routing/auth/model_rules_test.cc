// The model rules of teams, and overrides under the other names of a model.
#include <string>
#include <vector>

#include "dataplane/routing/auth/access.h"
#include "tests/support/test.h"

namespace aurora::policy {
namespace {

using NameList = std::vector<std::string>;

model::AuthKey KeyOnPath(std::string path) {
  model::AuthKey key;
  key.user_path = std::move(path);
  return key;
}

model::Catalog CatalogWithOverrides(const std::vector<model::Override>& overrides) {
  model::Catalog catalog;
  catalog.provider_by_name = {{"openai", 0}, {"azure", 1}, {"bedrock", 2}};
  model::Model& deployment = catalog.models.emplace_back();
  deployment.id = "prod";
  deployment.upstream_id = "deployment-7";
  deployment.base_model = "gpt-4o";
  deployment.provider_index = 1;
  deployment.registered = true;

  for (const model::Override& rule : overrides) {
    catalog.overrides[rule.selector] = rule;
  }
  IndexOverrides(catalog);
  return catalog;
}

TEST_CASE("a request must pass the rules of its key and of every team above it") {
  model::Catalog catalog;
  catalog.team_rules["/eng"].allowed_providers = NameList{"azure", "openai"};
  catalog.team_rules["/eng"].denied_models = {"gpt-4o"};
  catalog.team_rules["/eng/search"].allowed_models = NameList{"chat", "gpt-*"};
  model::AuthKey key = KeyOnPath("/eng/search/app");

  CHECK(MayUse(key, catalog, {"openai", "gpt-5", ""}));
  CHECK(MayUse(key, catalog, {"openai", "o3", "chat"}));
  CHECK_FALSE(MayUse(key, catalog, {"openai", "o3", ""}));
  CHECK_FALSE(MayUse(key, catalog, {"groq", "gpt-5", "chat"}));
  CHECK_FALSE(MayUse(key, catalog, {"openai", "gpt-4o-2024-08-06", "chat"}));
  CHECK_FALSE(ProviderAllowed(key, catalog, "groq"));
  CHECK(RulesNeedModel(key, catalog));

  key.allowed_providers = NameList{"azure", "groq"};
  CHECK(MayUse(key, catalog, {"azure", "gpt-5", ""}));
  CHECK_FALSE(MayUse(key, catalog, {"openai", "gpt-5", ""}));
  CHECK_FALSE(MayUse(key, catalog, {"groq", "gpt-5", ""}));
}

TEST_CASE("a team's rules bind neither its siblings nor the keys above it") {
  model::Catalog catalog;
  catalog.team_rules["/eng/search"].allowed_models = NameList{};
  for (const char* path : {"", "/", "/eng", "/eng/search2", "/sales/search"}) {
    CAPTURE(path);
    CHECK(MayUse(KeyOnPath(path), catalog, {"openai", "gpt-5", ""}));
    CHECK_FALSE(RulesNeedModel(KeyOnPath(path), catalog));
  }
}

TEST_CASE("an override that reserves a model rejects other teams under each of its names") {
  const model::Catalog catalog = CatalogWithOverrides(
      {{"gpt-4o", /*enabled=*/true, NameList{"/a"}}, {"claude-opus-4-5", /*enabled=*/true, NameList{"/a"}}});
  const Target target = GENERATE(Target{"openai", "gpt-4o-2024-08-06", ""}, Target{"openai", "GPT-4O", ""},
                                 Target{"openai", "ft:gpt-4o-2024-08-06:acme::abc", ""}, Target{"azure", "prod", ""},
                                 Target{"azure", "deployment-7", ""}, Target{"router", "openai/gpt-4o:nitro", ""},
                                 Target{"bedrock", "us.anthropic.claude-opus-4-5-20251101-v1:0", ""},
                                 Target{"router", "anthropic/claude-opus-4.5", ""});
  CAPTURE(target.model);
  CHECK(OverridesAllow(catalog, "/a", target));
  CHECK_FALSE(OverridesAllow(catalog, "/b", target));
  CHECK(OverridesAllow(catalog, "/b", {target.provider, "gpt-4o-mini", ""}));
  CHECK(OverridesAllow(catalog, "/b", {target.provider, "claude-opus-4-6", ""}));
}

TEST_CASE("an override opens a model only as it is written, and a more specific one wins") {
  const Target dated{"openai", "gpt-4o-2024-08-06", ""};
  const model::Override closed{"gpt-4o", /*enabled=*/false, std::nullopt};
  const auto open = [](std::string selector) { return model::Override{std::move(selector), true, std::nullopt}; };

  CHECK(DenyingOverride(CatalogWithOverrides({closed, open("openai/")}), "/a", dated) == "gpt-4o");
  CHECK(OverridesAllow(CatalogWithOverrides({closed, open("gpt-4o-2024-08-06")}), "/a", dated));
  CHECK(OverridesAllow(CatalogWithOverrides({closed, open("openai/gpt-4o")}), "/a", dated));
  CHECK_FALSE(OverridesAllow(CatalogWithOverrides({closed, open("azure/gpt-4o")}), "/a", dated));
  CHECK(OverridesAllow(CatalogWithOverrides({{"azure/gpt-4o", false, std::nullopt}}), "/a", dated));
  CHECK(DenyingOverride(CatalogWithOverrides({{"openai/", false, std::nullopt}, open("gpt-4o")}), "/a", dated) ==
        "openai/");
}

}  // namespace
}  // namespace aurora::policy
