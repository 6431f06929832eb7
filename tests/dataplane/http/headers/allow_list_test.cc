// Which of a client's headers a provider gets.
#include "dataplane/http/headers/allow_list.h"

#include <array>
#include <string>
#include <vector>

#include "dataplane/http/headers/forwarded.h"
#include "shared/provider/header_patterns.h"
#include "tests/support/test.h"

namespace aurora::heads {
namespace {

using model::ProviderType;

model::Provider ProviderOfType(ProviderType type, std::vector<std::string> forward_headers = {}) {
  model::Provider provider;
  provider.type = type;
  provider.host = "llm.example.com";
  provider.forward_headers = std::move(forward_headers);
  return provider;
}

bool Reaches(const model::Provider& provider, std::string_view name) {
  return ToProvider({.name = name, .value = "x", .id = http::ClassifyHeader(name)}, "") && IsAllowedAt(provider, name);
}

TEST_CASE("no hosted provider gets a header that the list lacks") {
  for (const provider::TypeInfo& type : provider::kTypes) {
    for (const char* const name :
         {"x-vault-token", "Ocp-Apim-Subscription-Key", "x-csrf-token", "private-token", "x-tenant", "baggage",
          "x-amzn-trace-id", "x-amzn-mtls-clientcert", "x-envoy-external-address", "true-client-ip", "openai-api-key",
          "x-stainless-api-key", "x-goog-iam-authorization-token", "x-ms-authorization-auxiliary", "x-application",
          "set-cookie"}) {
      CAPTURE(type.name, name);
      CHECK(Reaches(ProviderOfType(type.type), name) == type.self_hosted);
    }
  }
}

TEST_CASE("every provider gets what agents and SDKs send, without a further check") {
  for (const char* const name :
       {"User-Agent", "anthropic-beta", "anthropic-dangerous-direct-browser-access", "X-Stainless-Retry-Count",
        "X-STAINLESS-OS", "x-app", "X-Claude-Code-Session-Id", "originator", "session_id", "x-codex-turn-state",
        "x-openai-subagent", "OpenAI-Beta", "x-goog-api-client", "Idempotency-Key", "Range", "traceparent"}) {
    CAPTURE(name);
    CHECK(IsForEveryProvider({.name = name, .value = "x", .id = http::ClassifyHeader(name)}));
    CHECK(Reaches(ProviderOfType(ProviderType::kMistral), name));
  }
}

TEST_CASE("a vendor's own headers reach only that vendor, which is known by its type or its host") {
  CHECK(Reaches(ProviderOfType(ProviderType::kBedrock), "X-Amzn-Bedrock-Trace"));
  CHECK(Reaches(ProviderOfType(ProviderType::kGemini), "x-goog-upload-protocol"));
  CHECK(Reaches(ProviderOfType(ProviderType::kVertex), "X-Vertex-AI-LLM-Request-Type"));
  CHECK(Reaches(ProviderOfType(ProviderType::kAzure), "x-ms-client-request-id"));

  model::Provider compatible = ProviderOfType(ProviderType::kOpenAi);
  CHECK_FALSE(Reaches(compatible, "X-Amzn-Bedrock-Trace"));
  compatible.host = "bedrock-runtime.eu-west-1.amazonaws.com";
  CHECK(Reaches(compatible, "X-Amzn-Bedrock-Trace"));
}

TEST_CASE("a provider's policy adds names and beginnings, but nothing that identifies the client") {
  const model::Provider provider = ProviderOfType(ProviderType::kOpenAi, {"X-Tenant", "helicone-*"});
  CHECK(Reaches(provider, "x-tenant"));
  CHECK(Reaches(provider, "Helicone-Auth"));
  CHECK_FALSE(Reaches(provider, "x-tenant-id"));

  const model::Provider open = ProviderOfType(ProviderType::kOpenAi, {"*"});
  CHECK(Reaches(open, "x-vault-token"));
  CHECK_FALSE(Reaches(open, "cookie"));
  CHECK_FALSE(Reaches(open, "x-openwebui-user-email"));
}

TEST_CASE("the names of omitted headers are listed as far as they fit") {
  const model::Provider provider = ProviderOfType(ProviderType::kOpenAi);
  constexpr std::string_view kLines = "X-Vault-Token: s\r\nx-app: cli\r\nx-a-very-long-name: 1\r\nx-b: 2\r\n";
  std::array<char, 20> room{};
  CHECK(OmittedNames(provider, kLines, room) == "x-vault-token,x-b");
  CHECK(OmittedNames(provider, "x-app: cli\r\n", room).empty());
}

TEST_CASE("a pattern of forward_headers is a name or its beginning") {
  for (const char* const pattern : {"X-Tenant", "helicone-*", "*", "session_key"}) {
    CHECK(provider::CheckHeaderPattern(pattern).empty());
  }
  for (const char* const pattern : {"", "x-*-id", "**", "x-a: b", "x-a,x-b", "Authorization", "x-aurora-*"}) {
    CAPTURE(pattern);
    CHECK_FALSE(provider::CheckHeaderPattern(pattern).empty());
  }
}

}  // namespace
}  // namespace aurora::heads
