// Settings in YAML have the meaning and the checks of TOML, and the policy beside them never stops their reading.
#include "shared/config/file/settings_file.h"
#include "shared/config/registry.h"
#include "tests/shared/config/support.h"
#include "tests/support/test.h"

namespace aurora::config {
namespace {

absl::StatusOr<Config> LoadYaml(std::string_view text, Environment environment = {}) {
  LoadOptions options;
  options.environment = std::move(environment);
  return LoadText(text, "t", options);
}

std::string Outcome(const std::string& text) {
  const auto config = LoadYaml(text);
  return config.ok() ? PrintConfig(*config) : std::string(config.status().message());
}

TEST_CASE("every setting has the same value, error and line in YAML as in TOML") {
  for (const Setting& setting : Settings()) {
    for (const std::string_view value : {setting.fallback, std::string_view("-7 x")}) {
      const std::string key = "\n" + std::string(setting.key);
      CHECK(Outcome(key + ": " + Quoted(value)) == Outcome(key + " = " + Quoted(value)));
    }
  }
}

TEST_CASE("the type of a setting decides what a plain scalar means") {
  const auto config =
      LoadYaml("cluster: {node_id: 007, region: no, enabled: Off}\nadmin:\n  on_proxy_port: no\nlog:\n");
  REQUIRE(config.ok());
  CHECK(config->cluster.node_id == "007");
  CHECK(config->cluster.region == "no");
  CHECK(config->admin.on_proxy_port == OnProxyPort::kFalse);
}

TEST_CASE("a syntax error in the policy leaves the settings around it") {
  const auto config = LoadYaml("log.level: error\npolicy:\n- {kind: a, kind: b}\ncluster.region: eu\n");
  REQUIRE(config.ok());
  CHECK(config->log.level == LogLevel::kError);
  CHECK(config->cluster.region == "eu");
  CHECK(config->policy->list.status().message() == "line 3: \"kind\" is given twice");

  CHECK(!LoadYaml("policy:\n  - {kind: a}\n server:\n   listen: 127.0.0.1:1\n").ok());
  CHECK(LoadYaml("policy:\n")->policy == nullptr);
}

TEST_CASE("a variable that a provider of the policy uses makes no second provider") {
  const auto count = [](const std::string& document) {
    return LoadYaml("policy:\n- " + document, {{"OPENAI_API_KEY", "k"}})->providers.size();
  };
  CHECK(count("{kind: Provider, name: openai}") == 0);
  CHECK(count("{kind: Provider, name: eu, spec: {credentials: [{api_key: 'env:OPENAI_API_KEY'}]}}") == 0);
  CHECK(count("{kind: Provider, name: eu, spec: {credentials: [{api_key: 'env:OPENAI_API_KEY'") == 0);
  CHECK(count("{kind: Provider, name: eu, spec: {credentials: [{api_key: 'env:OPENAI_API_KEY_2'}]}}") == 1);
  CHECK(count("{kind: Alias, name: openai}") == 1);
}

}  // namespace
}  // namespace aurora::config
