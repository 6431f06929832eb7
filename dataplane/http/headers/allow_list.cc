#include "dataplane/http/headers/allow_list.h"

#include <algorithm>
#include <array>

#include "absl/strings/ascii.h"

namespace aurora::heads {
namespace {

using model::ProviderType;

// In these lists, a final '*' matches any ending. The most frequent ones come first.
// clang-format off
constexpr std::string_view kCommonHeaders[] = {
    // The SDKs of OpenAI and Anthropic. Many other providers speak their protocols.
    "anthropic-*", "openai-*", "idempotency-key",
    // Claude Code
    "x-app", "x-claude-*", "x-client-app", "x-client-request-id", "x-anthropic-*",
    // Codex
    "originator", "version", "session_id", "session-id", "thread_id", "thread-id", "conversation_id", "x-codex-*",
    "x-openai-*", "x-oai-*", "x-responsesapi-*",
    // Gemini CLI, and the SDKs of Google, Amazon and Cohere
    "x-goog-api-client", "x-server-timeout", "api-revision", "amz-sdk-*", "x-fern-*", "x-client-name",
    // Other applications name themselves and their conversation with these, by which providers choose a cache.
    "http-referer", "x-title", "x-session-id", "x-session-affinity",
    // HTTP itself
    "accept-language", "cache-control", "pragma", "prefer", "range", "if-*", "last-event-id", "content-range",
    "content-md5", "content-digest"};
// clang-format on

// A vendor is also known by its host, because a provider of the type openai can stand for any of them.
struct VendorHeaders {
  ProviderType type;
  std::string_view host_ending;
  std::array<std::string_view, 4> patterns;
};

// Load balancers add headers that begin with "x-amzn-", so only those of Bedrock are listed.
constexpr VendorHeaders kHeadersOfVendors[] = {
    {ProviderType::kBedrock, ".amazonaws.com", {"x-amzn-bedrock-*"}},
    {ProviderType::kBedrock, ".api.aws", {"x-amzn-bedrock-*"}},
    {ProviderType::kGemini, ".googleapis.com", {"x-goog-*", "x-google-*", "x-gemini-*", "x-vertex-*"}},
    {ProviderType::kVertex, ".googleapis.com", {"x-goog-*", "x-google-*", "x-gemini-*", "x-vertex-*"}},
    {ProviderType::kAzure, ".azure.com", {"x-ms-*", "azureml-*", "extra-parameters", "x-policy-id"}},
    {ProviderType::kGitHubModels, "models.github.ai", {"x-github-*", "extra-parameters"}},
    {ProviderType::kOpenRouter, "openrouter.ai", {"x-openrouter-*"}},
    {ProviderType::kXai, "api.x.ai", {"x-grok-*", "x-xai-*"}},
    {ProviderType::kGroq, "api.groq.com", {"groq-*", "x-groq-*"}},
    {ProviderType::kMistral, "api.mistral.ai", {"mistral-*", "x-mistral-*", "x-affinity"}},
    {ProviderType::kTogether, "api.together.xyz", {"x-together-*"}},
    {ProviderType::kFireworks, "api.fireworks.ai", {"fireworks-*", "x-fireworks-*"}},
    {ProviderType::kCohere, "api.cohere.com", {"cohere-*", "x-cohere-*"}},
    {ProviderType::kNvidia, ".nvidia.com", {"nvcf-*"}},
    {ProviderType::kCerebras, "api.cerebras.ai", {"x-cerebras-*", "x-delay-time", "queue_threshold"}},
    {ProviderType::kCloudflare, ".cloudflare.com", {"cf-aig-*"}},
    {ProviderType::kHuggingFace, ".huggingface.co", {"x-hf-*", "x-use-cache", "x-wait-for-model"}},
    {ProviderType::kPerplexity, "api.perplexity.ai", {"x-pplx-*"}},
};

[[gnu::always_inline]] inline bool MatchesPattern(std::string_view pattern, std::string_view name) {
  if (pattern.ends_with('*')) {
    pattern.remove_suffix(1);
    name = name.substr(0, pattern.size());
  }
  // The last letter rules out nearly all other names of that length.
  return pattern.size() == name.size() &&
         (name.empty() || ((pattern.back() | 0x20) == (name.back() | 0x20) && http::EqualsIgnoreCase(pattern, name)));
}

// A header such as openai-api-key has a vendor's prefix, but is the client's credential for something else.
bool NamesCredential(std::string_view name) {
  constexpr std::string_view kEndings[] = {"key", "token", "secret", "password", "authorization", "auxiliary"};
  return std::ranges::any_of(kEndings, [name](std::string_view ending) {
    return name.size() > ending.size() && MatchesPattern(ending, name.substr(name.size() - ending.size()));
  });
}

[[gnu::always_inline]] inline bool IsListed(std::span<const std::string_view> patterns, std::string_view name) {
#pragma GCC unroll 64
  for (const std::string_view pattern : patterns) {
    if (MatchesPattern(pattern, name)) {
      return !pattern.ends_with('*') || !NamesCredential(name);
    }
  }
  return false;
}

// The SDKs send about eight of these with each request.
bool IsOfStainless(std::string_view name) {
  const bool has_prefix =
      name.starts_with("X-Stainless-") || name.starts_with("x-stainless-") || MatchesPattern("x-stainless-*", name);
  return has_prefix && !NamesCredential(name);
}

bool IsOfVendor(const model::Provider& provider, std::string_view name) {
  return std::ranges::any_of(kHeadersOfVendors, [&](const VendorHeaders& vendor) {
    const bool is_vendor = vendor.type == provider.type || provider.host.ends_with(vendor.host_ending);
    return is_vendor && IsListed(vendor.patterns, name);
  });
}

// Calls visit(line, name) for each line.
template <class Visit>
void ForEachHeaderLine(std::string_view lines, const Visit& visit) {
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, std::min(lines.find('\n'), lines.size()) + 1);
    visit(line, line.substr(0, line.find(':')));
    lines.remove_prefix(line.size());
  }
}

}  // namespace

bool IsForEveryProvider(const http::Header& header) {
  switch (header.id) {
    case http::HeaderId::kUserAgent:
    case http::HeaderId::kAccept:
    case http::HeaderId::kContentType:
    case http::HeaderId::kTraceparent:
    case http::HeaderId::kTracestate:
    case http::HeaderId::kAnthropicVersion:
    case http::HeaderId::kAnthropicBeta:
      return true;
    case http::HeaderId::kOther:
      return IsOfStainless(header.name) || IsListed(kCommonHeaders, header.name);
    default:
      return false;
  }
}

bool IsAllowedAt(const model::Provider& provider, std::string_view name) {
  if (provider::InfoOf(provider.type).self_hosted ||
      IsForEveryProvider({.name = name, .value = "", .id = http::ClassifyHeader(name)})) {
    return true;
  }
  const auto matches = [name](std::string_view pattern) { return MatchesPattern(pattern, name); };
  return std::ranges::any_of(provider.forward_headers, matches) || IsOfVendor(provider, name);
}

void AppendAllowedLines(const model::Provider& provider, std::string_view lines, http::Buffer& out) {
  ForEachHeaderLine(lines, [&](std::string_view line, std::string_view name) {
    if (IsAllowedAt(provider, name)) {
      out.Append(line);
    }
  });
}

std::string_view OmittedNames(const model::Provider& provider, std::string_view lines, std::span<char> room) {
  size_t size = 0;
  ForEachHeaderLine(lines, [&](std::string_view /*line*/, std::string_view name) {
    if (size + name.size() + 1 > room.size() || IsAllowedAt(provider, name)) {
      return;
    }
    for (const char c : name) {
      room[size++] = absl::ascii_tolower(static_cast<unsigned char>(c));
    }
    room[size++] = ',';
  });
  return {room.data(), size == 0 ? 0 : size - 1};
}

}  // namespace aurora::heads
