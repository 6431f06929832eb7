// The environment variables that describe providers. There are two sets:
//   ours      <NAME>_API_KEY, _BASE_URL, _MODELS and others: the provider's name in capitals, its type's name first.
//             OPENAI_API_KEY is of "openai", OPENAI_EAST_API_KEY makes the provider "openai-east".
//   the SDKs' kSdkVariables: the variables of a provider's own SDK, where they have other names. Each fills in a key of
//             the provider that is named like its type, if neither our variables nor the file set that key.
// People have variables for other programs in their environment. So variables alone make a provider only if it could
// be used. Otherwise they are ignored, with one warning that names what is missing.
// Thread: one Load. Errors: collected in Loading.
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>

#include "shared/config/loading.h"

namespace aurora::config {

using ProviderKeys = std::map<std::string, Raw, std::less<>>;
using ProviderTables = std::map<std::string, ProviderKeys, std::less<>>;  // by the provider's name

// A key that no file can set: the credential, to be sent as a bearer token.
inline constexpr std::string_view kAuthToken = "auth_token";

struct SdkVariable {
  std::string_view provider;  // its name, which is also its type
  std::string_view key;
  std::string_view variable;
  bool shared = false;  // serves all programs of that maker, so it counts only if something else names the provider
};
// These credentials have three variables each, or are files.
inline constexpr std::string_view kAwsKeys = "AWS_ACCESS_KEY_ID";
inline constexpr std::string_view kAzureApplication = "AZURE_CLIENT_ID";
inline constexpr std::string_view kAzureTokenFile = "AZURE_FEDERATED_TOKEN_FILE";
inline constexpr std::string_view kGoogleAccount = "GOOGLE_APPLICATION_CREDENTIALS";
// If two fill in the same key, the first one that is set does.
inline constexpr std::array<SdkVariable, 20> kSdkVariables = {
    {{"anthropic", kAuthToken, "ANTHROPIC_AUTH_TOKEN"},
     {"azure", "api_key", "AZURE_OPENAI_API_KEY"},
     {"azure", "base_url", "AZURE_OPENAI_ENDPOINT"},
     {"azure", "api_version", "OPENAI_API_VERSION"},
     {"azure", "api_version", "AZURE_OPENAI_API_VERSION"},
     {"azure", "api_key", kAzureApplication, true},
     {"azure", "api_key", kAzureTokenFile, true},
     {"gemini", "api_key", "GOOGLE_API_KEY"},
     {"gemini", "base_url", "GOOGLE_GEMINI_BASE_URL"},
     {"cohere", "api_key", "CO_API_KEY"},
     {"cohere", "base_url", "CO_API_URL"},
     {"huggingface", "api_key", "HF_TOKEN", true},
     {"bedrock", "api_key", "AWS_BEARER_TOKEN_BEDROCK", true},
     {"bedrock", "api_key", kAwsKeys, true},
     {"bedrock", "base_url", "AWS_ENDPOINT_URL_BEDROCK_RUNTIME", true},
     {"bedrock", "region", "AWS_REGION", true},
     {"bedrock", "region", "AWS_DEFAULT_REGION", true},
     {"vertex", "api_key", kGoogleAccount, true},
     {"vertex", "project", "GOOGLE_CLOUD_PROJECT", true},
     {"vertex", "region", "GOOGLE_CLOUD_LOCATION", true}}};

// What the environment says of the file's providers, whatever their names are, and of those that a type's name begins.
ProviderTables FromVariables(Loading& loading, const ProviderTables& file);
// Whether variables alone make this provider. If not, and somebody probably expects it, there is a warning.
bool MakesProvider(Loading& loading, const std::string& name, const ProviderKeys& keys);
// Whether the variables name this node as its own provider. They do where somebody uses this gateway through an SDK and
// also starts it. Requests would then run in a circle, so the variables are ignored with a warning.
bool LeadsHere(Loading& loading, const ProviderKeys& keys);

// http:// or https://, a host, an optional port and path, without credentials and query.
bool IsBaseUrl(std::string_view url);

}  // namespace aurora::config
