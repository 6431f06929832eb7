#include "tools/aurora/starter_file.h"

#include <filesystem>
#include <optional>

#include <nlohmann/json.hpp>

#include "shared/config/value.h"
#include "shared/policyfile/yaml.h"

namespace aurora::launcher {
namespace {

constexpr const char* kStarterHead = R"(# Check this file: aurora ctl config validate -f FILE
# Start a gateway: aurora run --config FILE
# All settings:    aurora ctl config reference

server:
  listen: 127.0.0.1:8080  # 0.0.0.0:8080 also serves other machines
admin:
  on_proxy_port: false    # the dashboard and the admin API stay on port 7949

# After an edit, restart the gateway or run: aurora ctl apply -f FILE
# env:NAME and file:PATH refer to secrets.
)";

constexpr const char* kStarterProvider =
    R"(  # - {kind: Provider, name: openai, spec: {type: openai, credentials: [{api_key: "env:OPENAI_API_KEY"}]}}
)";

constexpr const char* kStarterExamples = R"(
  # A model with a fallback:
  # - kind: Alias
  #   name: chat
  #   spec: {targets: [{model: openai/gpt-4o}, {model: anthropic/claude-sonnet-4-5, order: 1}]}
  # A team's budget and key. The gateway generates the secret, and prints where it is:
  # - {kind: Budget, name: "path:/team@month", spec: {limit_usd: 100}}
  # - {kind: AuthKey, name: app, spec: {user_path: /team}}
  # Hide secrets and personal data from providers:
  # - {kind: Guardrail, name: sensitive, spec: {type: sensitive_data}}
)";

// Returns "" if the key is neither the value of one variable nor the content of a file.
std::string ReferenceToKey(const config::ProviderConfig& provider, const std::string& source,
                           const config::Environment& environment) {
  const auto variable = environment.find(source.substr(source.find(' ') + 1));
  if (variable == environment.end() || provider.bearer) {
    return "";
  }
  if (std::error_code error; variable->first.ends_with("_API_KEY_FILE")) {
    return "file:" + std::filesystem::absolute(variable->second, error).string();
  }
  return config::Trim(variable->second) == provider.api_key.Reveal() ? "env:" + variable->first : "";
}

// Returns nothing if a document would lose something that the variables say.
std::optional<nlohmann::ordered_json> SpecOfProvider(const config::ProviderConfig& provider,
                                                     const config::Config& config,
                                                     const config::Environment& environment) {
  const std::string prefix = "providers." + provider.name + ".";
  nlohmann::ordered_json spec;
  for (const config::EffectiveValue& value : config.values) {
    if (!value.key.starts_with(prefix) || value.source == "default") {
      continue;
    }

    const std::string key = value.key.substr(prefix.size());
    const std::string reference = key == "api_key" ? ReferenceToKey(provider, value.source, environment) : "";
    if (!reference.empty()) {
      spec["credentials"][0]["api_key"] = reference;
    } else if (key == "models") {
      spec[key] = provider.models;
    } else if (key == "type" || key == "base_url" || key == "api_version" || key == "region") {
      spec[key] = value.value;
    } else {
      return std::nullopt;
    }
  }
  return spec;
}

}  // namespace

std::string StarterFileFor(const config::Config& config, const config::Environment& environment) {
  nlohmann::ordered_json documents = nlohmann::ordered_json::array();
  std::string remarks = config.providers.empty() ? kStarterProvider : "";
  for (const config::ProviderConfig& provider : config.providers) {
    if (const auto spec = SpecOfProvider(provider, config, environment); spec.has_value()) {
      documents.push_back({{"kind", "Provider"}, {"name", provider.name}, {"spec", *spec}});
    } else {
      remarks += "  # The provider " + provider.name + " is served from its variables, on each node that has them.\n";
    }
  }
  return StarterFileWith(documents) + remarks + kStarterExamples;
}

std::string StarterFileWith(const nlohmann::ordered_json& documents) {
  nlohmann::ordered_json file;
  file[0]["policy"] = documents;
  return kStarterHead + (documents.empty() ? "policy:\n" : policyfile::FileOf(file));
}

}  // namespace aurora::launcher
