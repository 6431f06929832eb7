#include "tools/aurora/starter_file.h"

#include <filesystem>
#include <optional>

#include <nlohmann/json.hpp>

#include "shared/config/value.h"
#include "shared/policyfile/yaml.h"

namespace aurora::launcher {
namespace {

constexpr const char* kStarterHead =
    R"(# yaml-language-server: $schema=http://127.0.0.1:7949/admin/api/v1/settings.schema.json
# Check this file: aurora ctl config validate -f FILE
# Start a gateway: aurora run --config FILE
# All settings:    aurora ctl config reference

server:
  listen: 127.0.0.1:8080  # 0.0.0.0:8080 also serves other machines
admin:
  on_proxy_port: false    # the dashboard and the admin API stay on port 7949

# After an edit, run: aurora reload
# env:NAME and file:PATH refer to secrets.
)";

constexpr const char* kStarterProvider = "    # openai: {api_key: env:OPENAI_API_KEY}\n";

constexpr const char* kStarterExamples = R"(  aliases:     # a model name for applications, with fallbacks
    # chat: [openai/gpt-6-sol, anthropic/claude-sonnet-5-5]
  teams:       # budgets are per month
    # search: {budget_usd: 100}
  keys:        # the gateway generates each secret, and prints where it is
    # app: {team: search}
  guardrails:  # this one hides secrets and personal data from providers
    # sensitive: {type: sensitive_data}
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
  nlohmann::ordered_json spec = nlohmann::ordered_json::object();
  for (const config::EffectiveValue& value : config.values) {
    if (!value.key.starts_with(prefix) || value.source == "default") {
      continue;
    }

    const std::string key = value.key.substr(prefix.size());
    const std::string reference = key == "api_key" ? ReferenceToKey(provider, value.source, environment) : "";
    if (!reference.empty()) {
      spec["api_key"] = reference;
    } else if (key == "type" && value.value == provider.name) {
      continue;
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
  std::string providers = config.providers.empty() ? kStarterProvider : "";
  for (const config::ProviderConfig& provider : config.providers) {
    if (const auto spec = SpecOfProvider(provider, config, environment); spec.has_value()) {
      providers += "    " + policyfile::LineOf(provider.name, *spec);
    } else {
      providers +=
          "    # The provider " + provider.name + " is served from its variables, on each node that has them.\n";
    }
  }
  return std::string(kStarterHead) + "policy:\n  providers:\n" + providers + kStarterExamples;
}

std::string StarterFileWith(const nlohmann::ordered_json& documents) {
  nlohmann::ordered_json file;
  file[0]["policy"] = documents;
  return kStarterHead + (documents.empty() ? "policy:\n" : policyfile::FileOf(file));
}

}  // namespace aurora::launcher
