// Reads providers from the file's [providers.<name>] tables and from the environment. For each key, the environment
// takes precedence.
#include <algorithm>

#include "shared/aws/sigv4.h"
#include "shared/base/status.h"
#include "shared/config/file/settings_file.h"
#include "shared/config/loading.h"
#include "shared/config/provider_variables.h"
#include "shared/config/registry.h"
#include "shared/provider/capabilities.h"
#include "shared/provider/header_patterns.h"
#include "shared/provider/identity.h"
#include "shared/provider/placeholder.h"

namespace aurora::config {
namespace {

using Keys = ProviderKeys;
using Named = ProviderTables;

const ProviderSetting* FindSetting(std::string_view key) {
  for (const ProviderSetting& setting : ProviderSettings()) {
    if (setting.key == key) {
      return &setting;
    }
  }
  return nullptr;
}

bool ValidName(std::string_view name) {
  return !name.empty() && name.size() <= 63 && name[0] != '-' &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string_view::npos;
}

void NoteUnknown(Loading& loading, const FileValue& value, std::string_view inner) {
  std::vector<std::string> known = {"api_key_file"};
  for (const ProviderSetting& setting : ProviderSettings()) {
    known.emplace_back(setting.key);
  }
  const std::string near = Nearest(inner, known);
  loading.mistakes.push_back((near.empty() ? value.UnknownKey() : value.ShownKey()) + ": no such key" +
                             (near.empty() ? "" : ", did you mean " + near + "?") + " (" +
                             value.raw.source + ")");
}

Named FromFile(Loading& loading, const std::vector<FileValue>& file) {
  Named out;
  for (const FileValue& value : file) {
    if (value.path.size() < 3) {
      loading.mistakes.push_back(value.UnknownKey() + ": is not a table, want [providers.<name>] (" +
                                 value.raw.source + ")");
      continue;
    }
    const std::string& name = value.path[1];
    if (!ValidName(name)) {
      loading.mistakes.push_back(
          value.ShownKey() + ": " + Quoted(name) +
          " is not allowed as a provider's name, want 1 to 63 of a-z 0-9 - (" + value.raw.source +
          ")");
      continue;
    }
    FileValue inner{{value.path.begin() + 2, value.path.end()}, {}};
    const std::string key = inner.Key();
    if (key == "api_key_file") {
      Raw secret;
      if (ReadSecretFile(loading, value.Key(), value.raw.text, value.raw.source, &secret)) {
        out[name].emplace(key, std::move(secret));
      }
    } else if (FindSetting(key) != nullptr) {
      out[name].emplace(key, value.raw);
    } else {
      NoteUnknown(loading, value, key);
    }
  }
  for (auto& [name, keys] : out) {
    const auto twin = keys.find("api_key_file");
    if (twin != keys.end() && keys.contains("api_key")) {
      loading.mistakes.push_back("providers." + name +
                                 ".api_key_file: set together with api_key, want one of them (" +
                                 twin->second.source + ")");
    } else if (twin != keys.end()) {
      Raw secret = twin->second;
      keys.emplace("api_key", std::move(secret));
    }
  }
  return out;
}

// OPENAI_API_KEY would otherwise make a provider that hides the one whose document refers to that variable.
bool BelongsToPolicy(const Loading& loading, const std::string& name, const Keys& keys) {
  const auto is_declared = [&](const auto& entry) {
    const std::string& source = entry.second.source;  // "environment NAME"
    return DeclaresProvider(*loading.config.policy, name, source.substr(source.find(' ') + 1));
  };
  return loading.config.policy != nullptr && std::ranges::any_of(keys, is_declared);
}

// The key of a company's proxy would otherwise go to the vendor unnoticed.
void WarnOfIgnoredUrl(Loading& loading, const std::string& name, const Keys& keys) {
  const auto url = keys.find("base_url");
  const std::string text = url == keys.end() ? "" : url->second.text;
  if (!text.empty() && !Mentions(*loading.config.policy, text.substr(0, text.find_last_not_of('/') + 1))) {
    loading.config.warnings.push_back(url->second.source + " is ignored, because `policy` declares the provider " +
                                      name + "; set base_url there");
  }
}

void Merge(Loading& loading, Named& providers, Named variables) {
  for (auto& [name, keys] : variables) {
    const bool known = providers.contains(name);
    if (!known && BelongsToPolicy(loading, name, keys)) {
      WarnOfIgnoredUrl(loading, name, keys);
      continue;
    }
    if (LeadsHere(loading, keys) || (!known && !MakesProvider(loading, name, keys))) {
      continue;
    }
    Keys& into = providers[name];
    if (!known) {
      Raw type;
      type.text = name.substr(0, name.find('-'));
      type.source = keys.begin()->second.source;
      into.emplace("type", std::move(type));
    }
    for (auto& [key, raw] : keys) {
      into[key] = std::move(raw);
    }
  }
}

void CheckBaseUrl(Loading& loading, const std::string& prefix, ProviderConfig& provider) {
  const std::string key = prefix + "base_url";
  std::string& url = provider.base_url;
  if (url.empty()) {
    url = provider::DefaultUrl(provider::InfoOf(provider.type), provider.region);
  }
  if (url.empty() && provider::NeedsRegion(provider::InfoOf(provider.type))) {
    loading.mistakes.push_back(prefix +
                               "region: \"\" is not allowed, want a region such as eu-west-1, or a base_url (" +
                               loading.SourceOf(prefix + "region") + ")");
    return;
  }
  if (url.empty()) {
    loading.mistakes.push_back(key + ": \"\" is not allowed, want the resource's URL: type " +
                               std::string(provider::InfoOf(provider.type).name) + " has no default (" +
                               loading.SourceOf(prefix + "type") + ")");
    return;
  }
  while (url.ends_with('/')) {
    url.pop_back();
  }
  if (!IsBaseUrl(url)) {
    loading.Refuse(key, url,
                   "is not allowed, want http:// or https://, a host, an optional port and path");
  }
}

// Keys that sign need the region, also where the address is another one than Amazon's.
void CheckSigning(Loading& loading, const std::string& prefix, const ProviderConfig& provider) {
  const bool identity = provider::IsIdentity(provider::InfoOf(provider.type).tokens, provider.api_key.Reveal());
  if (provider::InfoOf(provider.type).signing_name.empty() ||
      (!identity && provider.api_key.Reveal().find(':') == std::string_view::npos)) {
    return;
  }
  const std::string_view url = provider.base_url;
  const std::string_view authority = url.substr(std::min(url.find("://"), url.size() - 3) + 3);
  if (!identity && !aws::ParseKeys(provider.api_key.Reveal()).has_value()) {
    loading.RefuseSecret(prefix + "api_key", aws::kKeysWanted);
  } else if (provider.region.empty() && aws::RegionOfHost(authority.substr(0, authority.find_first_of(":/"))).empty()) {
    loading.Refuse(prefix + "region", "", "is not allowed, want the region to sign for, because base_url names none");
  }
}

// Vertex AI's paths name the project. A service account's file has it, but a machine's identity does not.
void CheckProject(Loading& loading, const std::string& prefix, const ProviderConfig& provider) {
  const bool identity = provider.type == ProviderType::kVertex &&
                        provider::IsIdentity(provider::TokenSource::kGoogle, provider.api_key.Reveal());
  if (identity && provider.project.empty() && provider.base_url.find("/projects/") == std::string::npos) {
    const std::string what = provider.api_key.Reveal() == provider::kInstance ? "\"instance\"" : "an external_account";
    loading.Refuse(prefix + "project", "", "is not allowed, want Google's project, because api_key is " + what);
  }
}

void CheckProvider(Loading& loading, const std::string& prefix, ProviderConfig& provider) {
  if (!provider.region.empty() && !provider::IsRegion(provider.region)) {
    loading.Refuse(prefix + "region", provider.region, "is not allowed, want 1 to 32 of a-z 0-9 -, such as eu-west-1");
    return;
  }
  CheckBaseUrl(loading, prefix, provider);
  if (IsBaseUrl(provider.base_url)) {
    CheckSigning(loading, prefix, provider);
    CheckProject(loading, prefix, provider);
  }
  const bool is_file = provider::InfoOf(provider.type).tokens == provider::TokenSource::kGoogle &&
                       provider.api_key.Reveal().starts_with('{');
  for (const char c : provider.api_key.Reveal()) {
    if ((c <= ' ' || c > '~') && !is_file) {
      loading.RefuseSecret(prefix + "api_key",
                           "is not allowed, want printable ASCII without spaces");
      break;
    }
  }
  if (provider::NamesVariable(provider.api_key.Reveal())) {
    // A warning, because the other providers of such a node work.
    loading.config.warnings.push_back(prefix + "api_key is the name of a variable and not its value, so the provider " +
                                      "rejects every request; give the key itself, or api_key_file (" +
                                      loading.SourceOf(prefix + "api_key") + ")");
  }
  for (const std::string& text : provider.capability_overrides) {
    if (const std::string problem = provider::CheckOverride(text); !problem.empty()) {
      loading.Refuse(prefix + "capability_overrides", text, problem);
    }
  }
  for (const std::string& pattern : provider.forward_headers) {
    if (const std::string_view problem = provider::CheckHeaderPattern(pattern); !problem.empty()) {
      loading.Refuse(prefix + "forward_headers", pattern, std::string(problem));
    }
  }
  if (provider.client_credential && !provider.api_key.empty()) {
    loading.Refuse(prefix + "client_credential", "true", "excludes api_key, want a second provider for that key");
  }
  if (provider.address_concurrency > 0 && !provider.pool) {
    loading.Refuse(prefix + "address_concurrency", std::to_string(provider.address_concurrency),
                   "requires pool = true");
  }
  if (const std::string_view problem = provider::CheckRoleArn(provider.type, provider.role_arn); !problem.empty()) {
    loading.Refuse(prefix + "role_arn", provider.role_arn, std::string(problem));
  }
  if (const auto problem = provider::CheckExternalId(provider.role_arn, provider.external_id); !problem.empty()) {
    loading.Refuse(prefix + "external_id", provider.external_id, std::string(problem));
  }
  if (!provider.token_url.empty() && !IsBaseUrl(provider.token_url)) {
    loading.Refuse(prefix + "token_url", provider.token_url,
                   "is not allowed, want http:// or https://, a host, an optional port and path");
  }
  for (const auto& [key, value] : {std::pair("organization", &provider.organization), {"project", &provider.project}}) {
    if (!std::all_of(value->begin(), value->end(), [](char c) { return c >= ' ' && c <= '~'; })) {
      loading.Refuse(prefix + key, *value, "is not allowed, want printable ASCII");
    }
  }
  if (!provider.ca_file.empty() && loading.options.process == Process::kDataPlane) {
    CheckTrust(loading, prefix + "ca_file", provider.ca_file);
  }
}

void LoadProvider(Loading& loading, const std::string& name, Keys& keys) {
  const std::string prefix = "providers." + name + ".";
  ProviderConfig provider;
  provider.name = name;
  bool good = true;
  if (!keys.contains("type")) {
    // [providers.openai] needs no type, because the name contains it.
    const std::string head = name.substr(0, name.find('-'));
    Raw type;
    type.text = provider::TypeFromName(head).has_value() ? head : "";
    type.source = keys.begin()->second.source;
    keys.emplace("type", std::move(type));
  }
  if (const auto token = keys.find(kAuthToken); token != keys.end()) {
    provider.bearer = true;
    keys.emplace("api_key", token->second);
  }
  const size_t first_value = loading.config.values.size();
  for (const ProviderSetting& setting : ProviderSettings()) {
    Raw raw;
    raw.text = std::string(setting.fallback);
    raw.source = "default";
    if (const auto at = keys.find(setting.key); at != keys.end()) {
      raw = at->second;
    }
    provider.from_environment = provider.from_environment || raw.source.starts_with("environment");
    const std::string key = prefix + std::string(setting.key);
    std::string allowed;
    std::optional<Value> value = Convert(setting.rule, raw, &allowed);
    if (value.has_value()) {
      loading.config.values.push_back({key, Display(setting.rule, *value), raw.source});
      setting.store(provider, *value);
    } else {
      good = false;
      loading.mistakes.push_back(Mistake(key, setting.rule, raw, allowed));
    }
    loading.raws.emplace(key, std::move(raw));
  }
  if (!good) {
    return;
  }
  CheckProvider(loading, prefix, provider);
  for (size_t i = first_value; i < loading.config.values.size(); ++i) {
    EffectiveValue& effective = loading.config.values[i];
    if (effective.key == prefix + "base_url") {
      effective.value = provider.base_url;
    } else if (effective.key == prefix + "api_version") {
      effective.value = provider.api_version;
    }
  }
  loading.config.providers.push_back(std::move(provider));
}

}  // namespace

bool IsValidApiKey(ProviderConfig provider, std::string_view api_key) {
  const LoadOptions options;
  Loading loading{options, {}, {}, {}};
  provider.api_key = crypto::Secret(api_key);
  provider.ca_file.clear();  // It has no bearing on the key.
  CheckProvider(loading, "", provider);
  return loading.mistakes.empty();
}

void LoadProviders(Loading& loading, const std::vector<FileValue>& from_file) {
  Named providers = FromFile(loading, from_file);
  Named variables = FromVariables(loading, providers);
  Merge(loading, providers, std::move(variables));
  for (auto& [name, keys] : providers) {
    LoadProvider(loading, name, keys);
  }
}

}  // namespace aurora::config
