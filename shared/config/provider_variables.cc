#include "shared/config/provider_variables.h"

#include <algorithm>
#include <optional>
#include <set>

#include "shared/config/registry.h"
#include "shared/provider/identity.h"

namespace aurora::config {
namespace {

struct Suffix {
  std::string_view ending;
  std::string_view key;
};
constexpr std::array<Suffix, 12> kSuffixes = {{{"_API_KEY_FILE", "api_key"},
                                               {"_API_KEY", "api_key"},
                                               {"_BASE_URL", "base_url"},
                                               {"_MODELS", "models"},
                                               {"_API_VERSION", "api_version"},
                                               {"_REGION", "region"},
                                               {"_ORG_ID", "organization"},
                                               {"_PROJECT_ID", "project"},
                                               {"_QUEUE", "queue"},
                                               {"_POOL", "pool"},
                                               {"_SELF_HOSTED", "self_hosted"},
                                               {"_ADDRESS_CONCURRENCY", "address_concurrency"}}};

std::string NameOfStem(std::string_view stem) {
  std::string out;
  for (const char c : stem) {
    out += c == '_' ? '-' : static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
  }
  return out;
}

std::string StemOfName(std::string_view name) {
  std::string out;
  for (const char c : name) {
    out += c == '-' ? '_' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  }
  return out;
}

// "OPENAI" or "OPENAI_EAST" -> the type; nullopt for variables of other programs.
std::optional<ProviderType> TypeOfStem(std::string_view stem) {
  constexpr size_t kNameMax = 63;
  const std::string name = NameOfStem(stem);
  const bool valid = !name.empty() && name.size() <= kNameMax && name.back() != '-' &&
                     name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
  return valid ? provider::TypeFromName(std::string_view(name).substr(0, name.find('-'))) : std::nullopt;
}

// Whether providers of this type have any use for the key. The variable belongs to another program otherwise.
bool HasUse(ProviderType type, std::string_view key) {
  return key == "api_version"    ? provider::InfoOf(type).deployments
         : key == "region"       ? provider::IsRegional(provider::InfoOf(type))
         : key == "organization" ? type == ProviderType::kOpenAi
         : key == "project"      ? type == ProviderType::kOpenAi || type == ProviderType::kVertex
                                 : true;
}

bool IsSet(const Loading& loading, const std::string& variable) {
  const auto at = loading.options.environment.find(variable);
  return at != loading.options.environment.end() && !at->second.empty();
}

const Suffix* SuffixOf(std::string_view variable) {
  const auto* const at = std::find_if(kSuffixes.begin(), kSuffixes.end(), [&](const Suffix& s) {
    return variable.ends_with(s.ending) && variable.size() > s.ending.size();
  });
  return at == kSuffixes.end() ? nullptr : at;
}

// AZURE_OPENAI_API_KEY is a variable of Microsoft's SDKs. But it is ours if there is a provider "azure-openai": in the
// file, or with an address in AZURE_OPENAI_BASE_URL.
bool IsOfSdk(const Loading& loading, const ProviderTables& file, std::string_view variable) {
  const auto* const listed = std::find_if(kSdkVariables.begin(), kSdkVariables.end(),
                                          [&](const SdkVariable& v) { return v.variable == variable; });
  const Suffix* const suffix = SuffixOf(variable);
  if (listed == kSdkVariables.end() || suffix == nullptr) {
    return listed != kSdkVariables.end();
  }
  const std::string stem(variable.substr(0, variable.size() - suffix->ending.size()));
  const std::optional<ProviderType> type = TypeOfStem(stem);
  const bool exists = file.contains(NameOfStem(stem)) || (type.has_value() && IsSet(loading, stem + "_BASE_URL"));
  return !exists || (suffix->key != "api_key" && type != provider::TypeFromName(listed->provider));
}

// Some SDKs have one variable for each part of a credential. The parts stand behind one another, with colons.
bool ReadParts(const Loading& loading, std::string_view first, Raw* raw) {
  const bool amazon = first == kAwsKeys;
  const std::array<const char*, 3> variables =
      amazon ? std::array{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"}
             : std::array{"AZURE_TENANT_ID", "AZURE_CLIENT_ID", "AZURE_CLIENT_SECRET"};
  std::string text;
  for (const char* const variable : variables) {
    const auto at = loading.options.environment.find(variable);
    if (at != loading.options.environment.end() && !at->second.empty()) {
      text += (text.empty() ? "" : ":") + std::string(Trim(at->second));
    } else if (!amazon || variable != variables.back()) {  // only Amazon's last part is optional
      return false;
    }
  }
  raw->text = std::move(text);
  raw->source = "environment " + std::string(first);
  return true;
}

// The variable holds the path of a service account's file.
bool ReadAccountFile(Loading& loading, std::string_view variable, Raw* raw) {
  const auto at = loading.options.environment.find(std::string(variable));
  return at != loading.options.environment.end() && !at->second.empty() &&
         ReadSecretFile(loading, "providers.vertex.api_key", at->second, "environment " + std::string(variable), raw);
}

// Reads what one variable of an SDK says for `key`. False: nothing.
bool ReadSdkVariable(Loading& loading, const SdkVariable& v, std::string_view key, Raw* raw) {
  if (v.variable == kAwsKeys || v.variable == kAzureApplication) {
    return ReadParts(loading, v.variable, raw);
  }
  if (v.variable == kAzureTokenFile) {
    raw->text = provider::kWorkloadIdentity;
    raw->source = "environment " + std::string(v.variable);
    return IsSet(loading, std::string(v.variable));
  }
  if (v.variable == kGoogleAccount) {
    return ReadAccountFile(loading, v.variable, raw);
  }
  return FromEnvironment(loading, "providers." + std::string(v.provider) + "." + std::string(key),
                         std::string(v.variable), key == "api_key", raw);
}

void AddSdkVariables(Loading& loading, const ProviderTables& file, ProviderTables& variables) {
  std::set<std::string_view> named;
  for (const ProviderTables* const tables : {&file, static_cast<const ProviderTables*>(&variables)}) {
    for (const auto& [name, keys] : *tables) {
      named.insert(name);
    }
  }
  for (const SdkVariable& v : kSdkVariables) {
    if (v.shared && !named.contains(v.provider)) {
      continue;
    }
    const auto has = [&](const ProviderTables& tables, std::string_view key) {
      const auto table = tables.find(v.provider);
      return table != tables.end() && table->second.contains(key);
    };
    const std::string_view key = v.key == kAuthToken ? "api_key" : v.key;
    Raw raw;
    if (has(file, key) || has(variables, key) || !IsOfSdk(loading, file, v.variable) ||
        !ReadSdkVariable(loading, v, key, &raw)) {
      continue;
    }
    if (v.key == "base_url" && !IsBaseUrl(raw.text)) {
      loading.config.warnings.push_back(raw.source +
                                        " is ignored: it is not an address with http:// or https://, a "
                                        "host, an optional port and path");
      continue;
    }
    variables[std::string(v.provider)].emplace(v.key, std::move(raw));
    named.insert(v.provider);
  }
}

// The variable to set for `key`, named as the SDK does if `source` is a variable of that SDK.
std::string MissingVariable(const std::string& name, std::string_view key, std::string_view source) {
  const bool of_sdk = std::any_of(kSdkVariables.begin(), kSdkVariables.end(), [&](const SdkVariable& v) {
    return source == "environment " + std::string(v.variable) ||
           source == "environment " + std::string(v.variable) + "_FILE";
  });
  const auto* const named = std::find_if(kSdkVariables.begin(), kSdkVariables.end(),
                                         [&](const SdkVariable& v) { return v.provider == name && v.key == key; });
  return of_sdk && named != kSdkVariables.end() ? std::string(named->variable)
                                                : StemOfName(name) + std::string(VariableEnding(key));
}

bool IsOwnAddress(const Loading& loading, std::string_view url) {
  const HostPort& listen = loading.config.server.listen;
  const bool tls = url.starts_with("https://");
  url.remove_prefix(std::min(url.size(), url.find("://") + 3));
  std::string authority(url.substr(0, url.find('/')));
  if (authority.find(':') == std::string::npos || authority.ends_with(']')) {
    authority += tls ? ":443" : ":80";
  }
  const auto at = ParseHostPort(authority, "");
  if (!at.ok() || at->port != listen.port) {
    return false;
  }
  const auto address = [](const std::string& host) {
    return host == "localhost" || IsWildcardHost(host) ? "127.0.0.1" : host;
  };
  return IsWildcardHost(listen.host) ? IsLoopbackHost(address(at->host)) : address(at->host) == address(listen.host);
}

}  // namespace

bool IsBaseUrl(std::string_view url) {
  const size_t scheme = url.starts_with("https://") ? 8 : url.starts_with("http://") ? 7 : 0;
  const std::string authority(scheme == 0 ? "" : url.substr(scheme, url.find('/', scheme) - scheme));
  const bool plain = std::all_of(url.begin(), url.end(), [](char c) { return c > ' ' && c <= '~'; });
  if (authority.empty() || !plain || url.find_first_of("?#@\\\"<>") != std::string_view::npos) {
    return false;
  }
  if (authority.find(':') == std::string::npos || authority.ends_with(']')) {
    return true;
  }
  const auto at = ParseHostPort(authority, "");
  return at.ok() && !at->host.empty() && at->port != 0;
}

ProviderTables FromVariables(Loading& loading, const ProviderTables& file) {
  ProviderTables out;
  for (const auto& [variable, text] : loading.options.environment) {
    const Suffix* const suffix = SuffixOf(variable);
    if (text.empty() || suffix == nullptr) {
      continue;
    }
    const std::string stem = variable.substr(0, variable.size() - suffix->ending.size());
    const std::string name = NameOfStem(stem);
    const std::string plain = stem + (suffix->key == "api_key" ? "_API_KEY" : std::string(suffix->ending));
    const std::optional<ProviderType> type = TypeOfStem(stem);
    const bool ours = type.has_value() && HasUse(*type, suffix->key) && !IsOfSdk(loading, file, plain);
    Raw raw;
    if ((file.contains(name) || ours) && !out[name].contains(suffix->key) &&
        FromEnvironment(loading, "providers." + name + "." + std::string(suffix->key), plain, suffix->key == "api_key",
                        &raw)) {
      out[name].emplace(suffix->key, std::move(raw));
    }
  }
  AddSdkVariables(loading, file, out);
  return out;
}

// OLLAMA_MODELS alone is Ollama's own directory, and ANTHROPIC_BASE_URL belongs to another tool.
bool MakesProvider(Loading& loading, const std::string& name, const ProviderKeys& keys) {
  const provider::TypeInfo& type = provider::InfoOf(*provider::TypeFromName(name.substr(0, name.find('-'))));
  const auto url = keys.find("base_url");
  const auto plain_key = keys.find("api_key");
  const auto key = plain_key != keys.end() ? plain_key : keys.find(kAuthToken);
  const auto ignore = [&](const Raw& raw, std::string_view missing) {
    loading.config.warnings.push_back(raw.source + " is ignored: " + MissingVariable(name, missing, raw.source) +
                                      " is not set");
    return false;
  };
  if (key != keys.end() && url == keys.end() && type.base_url.empty()) {
    return ignore(key->second, "base_url");
  }
  if (key != keys.end() && url == keys.end() && provider::NeedsRegion(type) && !keys.contains("region")) {
    return ignore(key->second, "region");
  }
  if (key == keys.end() && url != keys.end() && type.needs_key) {
    return ignore(url->second, "api_key");
  }
  return key != keys.end() || url != keys.end();
}

bool LeadsHere(Loading& loading, const ProviderKeys& keys) {
  const auto url = keys.find("base_url");
  if (url == keys.end() || !IsOwnAddress(loading, url->second.text)) {
    return false;
  }
  loading.config.warnings.push_back(url->second.source +
                                    " is ignored, and the key with it: it is the address of this node");
  return true;
}

std::string_view VariableEnding(std::string_view key) {
  for (const Suffix& suffix : kSuffixes) {
    if (suffix.key == key && !suffix.ending.ends_with("_FILE")) {
      return suffix.ending;
    }
  }
  return "";
}

}  // namespace aurora::config
