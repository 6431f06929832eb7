// Anthropic's clients in their modes for Bedrock and Vertex AI: their requests become plain Messages, and complete
// responses get Bedrock's form. Streams are in event_stream.h.
// Source: AnthropicBedrock and AnthropicVertex of Anthropic's SDK, and Claude Code's gateway protocol. Thread: pure.
// Always: every member that does not belong to the cloud's form stays as it was written.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "dataplane/http/routes/route_info.h"

namespace aurora::clouds {

struct PlainRequest {
  std::string_view error_code;  // Unless it is "", the request is rejected with status 400 and `error`.
  std::string_view error;
  std::string body;                  // a JSON object with at least one member, and without `model`
  std::string model;                 // the one that the client's body has named
  std::string version;               // for the header anthropic-version
  std::optional<std::string> betas;  // If present, it replaces the header anthropic-beta, which Bedrock ignores.
};

// Requires: routes::IsCloudMode(route).
PlainRequest ReadCloudRequest(const routes::RouteInfo& route, std::string_view body);

// Anthropic's error with the two members that Amazon's SDKs read, so that both kinds of client understand it.
std::string BedrockErrorOf(int status, std::string_view body);

// The response of Bedrock's CountTokens for that of Anthropic's counter.
std::string BedrockCountOf(std::string_view body);

}  // namespace aurora::clouds
