// Provider types: one table, kTypes, contains everything that is special about a type of provider.
// To add an OpenAI-compatible provider, add its number here and in aurora.v1.ProviderType, and a row to the table.
// Thread: constant data. Errors: none; Known() is false for a number without a row.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>

#include "shared/base/check.h"
#include "shared/provider/protocol.h"

namespace aurora::provider {

// The numbers are those of aurora.v1.ProviderType, so static_cast converts between the two.
enum class Type : uint8_t {
  kOpenAi = 1,
  kAnthropic = 2,
  kGemini = 3,
  kAzure = 4,
  kGroq = 5,
  kDeepSeek = 6,
  kOpenRouter = 7,
  kXai = 8,
  kMistral = 9,
  kTogether = 10,
  kFireworks = 11,
  kOllama = 12,
  kVllm = 13,
  kBedrock = 14,
  kCohere = 15,
  kVertex = 16,
  kNvidia = 17,
  kCerebras = 18,
  kGitHubModels = 19,
  kCloudflare = 20,
  kHuggingFace = 21,
  kPerplexity = 22,
  kLlamaCpp = 23,
  kSglang = 24,
  kLmStudio = 25,
};

// How a credential becomes the token that requests carry; tokens are fetched before they are needed.
enum class TokenSource : uint8_t {
  kNone,    // the credential itself is sent
  kGoogle,  // the file of a service account, or an identity
  kEntra,   // TENANT_ID:CLIENT_ID:CLIENT_SECRET of an application in Microsoft's Entra, or an identity
  kAmazon,  // an identity (shared/provider/identity.h); its keys sign the requests
  kOAuth,   // client credentials at any authorization server; for MCP servers
};

// How a provider lists its models, and how the next page of that list is requested.
struct ModelList {
  // appended to the API's version path, with the query for the first page; "" = there is no list
  std::string_view path;
  std::string_view version = {};  // the version path of the list; "" = the provider's
  std::string_view member;       // name of the array in the response
  std::string_view name;         // member of each array element that contains the model's name
  std::string_view name_prefix;  // removed from the names, because callers do not use it
  std::string_view more;  // member that says whether there is another page; "" = there is one if the cursor is set
  std::string_view cursor;
  std::string_view cursor_parameter;  // query parameter for the cursor, with its '='
};

struct TypeInfo {
  Type type;
  std::string_view name;      // in settings and in the API; in capitals also in environment variables
  std::string_view base_url;  // the default (DefaultUrl); "" = the operator must set one
  std::string_view example_url = {};  // for error messages, if there is no default
  Dialect dialect = Dialect::kOpenAi;
  std::string_view key_header = "Authorization: Bearer ";  // header name and text before the key
  // The header that names the API's version; "" = none. It is left out if the client or the operator sets that header.
  std::string_view version_header = {};
  std::string_view request_id_header = {};  // in answers; "" = x-request-id
  // The path of the API's version. It is added to a base URL without a path. With `version_required` it is added to
  // every base URL that does not end in it; one that ends in its beginning gets only the rest.
  std::string_view version_path = "/v1";
  bool version_required = false;
  const ModelList* models;
  bool needs_key = true;             // a base URL without a key is not enough to configure the provider
  bool self_hosted = false;          // its models need no price, and those of vendors do not apply
  bool takes_stream_options = true;  // supports stream_options.include_usage
  bool responses = true;             // serves OpenAI's /responses
  // The path names the model as a deployment, and the query contains api-version. A base URL that ends in version_path
  // means the newer API, which needs neither.
  bool deployments = false;
  std::string_view api_version = {};  // default value of api-version
  // The name of the service in Amazon's signatures; "" = requests are never signed. Keys that ParseKeys
  // (shared/aws/sigv4.h) accepts sign; others are sent in key_header.
  std::string_view signing_name = {};
  TokenSource tokens = TokenSource::kNone;  // of credentials with that form; others are sent in key_header
};

inline constexpr ModelList kOpenAiList = {.path = "/models",
                                          .member = "data",
                                          .name = "id",
                                          .name_prefix = "",
                                          .more = "has_more",
                                          .cursor = "last_id",
                                          .cursor_parameter = "after_id="};
// Without a limit a page holds only 20 models.
inline constexpr ModelList kAnthropicList = {.path = "/models?limit=1000",
                                             .member = "data",
                                             .name = "id",
                                             .name_prefix = "",
                                             .more = "has_more",
                                             .cursor = "last_id",
                                             .cursor_parameter = "after_id="};
// Without a size a page holds only 50 models.
inline constexpr ModelList kGeminiList = {.path = "/models?pageSize=1000",
                                          .member = "models",
                                          .name = "name",
                                          .name_prefix = "models/",
                                          .more = "",
                                          .cursor = "nextPageToken",
                                          .cursor_parameter = "pageToken="};
inline constexpr ModelList kCohereList = {.path = "/models?page_size=1000",
                                          .version = "/v1",
                                          .member = "models",
                                          .name = "name",
                                          .name_prefix = "",
                                          .more = "",
                                          .cursor = "next_page_token",
                                          .cursor_parameter = "page_token="};
// For providers that list their models in a separate API, or not at all.
inline constexpr ModelList kNoList = {};

// Sorted by number.
inline constexpr TypeInfo kTypes[] = {
    {.type = Type::kOpenAi,
     .name = "openai",
     .base_url = "https://api.openai.com/v1",
     .models = &kOpenAiList,
     .needs_key = false},  // many self-hosted servers speak this protocol
    {.type = Type::kAnthropic,
     .name = "anthropic",
     .base_url = "https://api.anthropic.com",
     .dialect = Dialect::kAnthropic,
     .key_header = "x-api-key: ",
     .version_header = "anthropic-version: 2023-06-01\r\n",
     .request_id_header = "request-id",
     .version_required = true,
     .models = &kAnthropicList,
     .takes_stream_options = false},
    {.type = Type::kGemini,
     .name = "gemini",
     .base_url = "https://generativelanguage.googleapis.com",
     .dialect = Dialect::kGemini,
     .key_header = "x-goog-api-key: ",
     .version_path = "/v1beta",
     .version_required = true,
     .models = &kGeminiList,
     .takes_stream_options = false},
    {.type = Type::kAzure,
     .name = "azure",
     .base_url = "",
     .example_url = "https://NAME.openai.azure.com",
     .key_header = "api-key: ",
     .version_path = "/openai/v1",
     .version_required = true,
     .models = &kNoList,
     .deployments = true,
     .api_version = "2024-10-21",
     .tokens = TokenSource::kEntra},
    {.type = Type::kGroq,
     .name = "groq",
     .base_url = "https://api.groq.com/openai/v1",
     .version_path = "/openai/v1",  // GROQ_BASE_URL of its SDK has no path
     .models = &kOpenAiList},
    {.type = Type::kDeepSeek,
     .name = "deepseek",
     .base_url = "https://api.deepseek.com/v1",
     .models = &kOpenAiList,
     .responses = false},
    {.type = Type::kOpenRouter,
     .name = "openrouter",
     .base_url = "https://openrouter.ai/api/v1",
     .version_path = "/api/v1",
     .models = &kOpenAiList},
    {.type = Type::kXai, .name = "xai", .base_url = "https://api.x.ai/v1", .models = &kOpenAiList},
    {.type = Type::kMistral,
     .name = "mistral",
     .base_url = "https://api.mistral.ai/v1",
     .models = &kOpenAiList,
     .takes_stream_options = false,  // it always reports usage, and refuses unknown fields
     .responses = false},
    {.type = Type::kTogether,
     .name = "together",
     .base_url = "https://api.together.xyz/v1",
     .models = &kOpenAiList,
     .responses = false},
    {.type = Type::kFireworks,
     .name = "fireworks",
     .base_url = "https://api.fireworks.ai/inference/v1",
     .version_path = "/inference/v1",
     .models = &kOpenAiList},
    {.type = Type::kOllama,
     .name = "ollama",
     .base_url = "http://127.0.0.1:11434/v1",
     .models = &kOpenAiList,
     .needs_key = false,
     .self_hosted = true},
    {.type = Type::kVllm,
     .name = "vllm",
     .base_url = "http://127.0.0.1:8000/v1",
     .models = &kOpenAiList,
     .needs_key = false,
     .self_hosted = true},
    {.type = Type::kBedrock,
     .name = "bedrock",
     .base_url = "https://bedrock-runtime.{region}.amazonaws.com",
     .dialect = Dialect::kConverse,
     .request_id_header = "x-amzn-requestid",
     .version_path = "",
     .models = &kNoList,
     .takes_stream_options = false,
     .responses = false,
     .signing_name = "bedrock",
     .tokens = TokenSource::kAmazon},
    {.type = Type::kCohere,
     .name = "cohere",
     .base_url = "https://api.cohere.com",
     .dialect = Dialect::kCohere,
     .version_path = "/v2",
     .version_required = true,
     .models = &kCohereList,
     .takes_stream_options = false,
     .responses = false},
    {.type = Type::kVertex,
     .name = "vertex",
     .base_url = "https://{region}-aiplatform.googleapis.com",
     .dialect = Dialect::kVertex,
     .version_path = "",
     .models = &kNoList,
     .takes_stream_options = false,
     .responses = false,
     .tokens = TokenSource::kGoogle},
    {.type = Type::kNvidia,
     .name = "nvidia",
     .base_url = "https://integrate.api.nvidia.com/v1",
     .models = &kOpenAiList,
     .needs_key = false,  // a NIM container takes none
     .responses = false},
    {.type = Type::kCerebras,
     .name = "cerebras",
     .base_url = "https://api.cerebras.ai/v1",
     .models = &kOpenAiList,
     .responses = false},
    {.type = Type::kGitHubModels,
     .name = "githubmodels",
     .base_url = "https://models.github.ai/inference",
     .version_path = "/inference",
     .models = &kNoList,
     .responses = false},
    {.type = Type::kCloudflare,
     .name = "cloudflare",
     .base_url = "",
     .example_url = "https://api.cloudflare.com/client/v4/accounts/ACCOUNT_ID/ai/v1",
     .models = &kNoList,
     .responses = false},
    {.type = Type::kHuggingFace,
     .name = "huggingface",
     .base_url = "https://router.huggingface.co/v1",
     .models = &kOpenAiList,
     .responses = false},
    {.type = Type::kPerplexity,
     .name = "perplexity",
     .base_url = "https://api.perplexity.ai",
     .version_path = "",
     .models = &kNoList,
     .takes_stream_options = false,
     .responses = false},
    {.type = Type::kLlamaCpp,
     .name = "llamacpp",
     .base_url = "",  // llama-server's default port is also this gateway's
     .example_url = "http://127.0.0.1:8081/v1",
     .models = &kOpenAiList,
     .needs_key = false,
     .self_hosted = true,
     .responses = false},
    {.type = Type::kSglang,
     .name = "sglang",
     .base_url = "http://127.0.0.1:30000/v1",
     .models = &kOpenAiList,
     .needs_key = false,
     .self_hosted = true,
     .responses = false},
    {.type = Type::kLmStudio,
     .name = "lmstudio",
     .base_url = "http://127.0.0.1:1234/v1",
     .models = &kOpenAiList,
     .needs_key = false,
     .self_hosted = true,
     .responses = false},
};

constexpr bool InOrder() {
  int number = 0;
  for (const TypeInfo& info : kTypes) {
    if (static_cast<int>(info.type) != ++number) {
      return false;
    }
  }
  return true;
}
static_assert(InOrder(), "InfoOf finds a row by its number");

constexpr size_t kNamesBytes = [] {
  size_t bytes = 0;
  for (const TypeInfo& info : kTypes) {
    bytes += info.name.size() + 1;
  }
  return bytes - 1;
}();
inline constexpr std::array<char, kNamesBytes> kNamesText = [] {
  std::array<char, kNamesBytes> text{};
  size_t at = 0;
  for (const TypeInfo& info : kTypes) {
    if (at > 0) {
      text[at++] = '|';
    }
    for (const char c : info.name) {
      text[at++] = c;
    }
  }
  return text;
}();
// "openai|anthropic|…"
inline constexpr std::string_view kTypeNames(kNamesText.data(), kNamesText.size());

constexpr bool Known(int number) { return number >= 1 && static_cast<size_t>(number) <= std::size(kTypes); }
// Requires: Known(type).
inline const TypeInfo& InfoOf(Type type) {
  AURORA_CHECK(Known(static_cast<int>(type)));
  return kTypes[static_cast<size_t>(type) - 1];
}
std::optional<Type> TypeFromName(std::string_view lower_case_name);

// Whether the default address needs a region.
constexpr bool IsRegional(const TypeInfo& info) {
  return info.base_url.find("{region}") != std::string_view::npos;
}
constexpr bool NeedsRegion(const TypeInfo& info) {
  return IsRegional(info) && info.type != Type::kVertex;
}
// 1 to 32 of a-z 0-9 -, because a region becomes part of a host's name.
bool IsRegion(std::string_view text);
// The type's address, with the region in its place. "" = there is none, or it needs a region.
std::string DefaultUrl(const TypeInfo& info, std::string_view region);

// The text between a provider's base path and an operation: "", or the API's version as far as it is missing there.
std::string_view VersionPath(const TypeInfo& info, std::string_view base_path);

}  // namespace aurora::provider
