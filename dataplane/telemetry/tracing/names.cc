#include "dataplane/telemetry/tracing/names.h"

#include <string>

namespace aurora::telemetry {

std::string_view OperationOf(model::Endpoint endpoint) {
  switch (endpoint) {
    case model::Endpoint::kChatCompletions:
    case model::Endpoint::kMessages:
    case model::Endpoint::kResponses:
    case model::Endpoint::kConverse:
    case model::Endpoint::kCohereChat:
      return "chat";
    case model::Endpoint::kGenerateContent:
      return "generate_content";
    case model::Endpoint::kCompletions:
      return "text_completion";
    case model::Endpoint::kEmbeddings:
      return "embeddings";
    // The conventions leave names for these to us.
    case model::Endpoint::kCountTokens:
    case model::Endpoint::kInputTokens:
      return "count_tokens";
    case model::Endpoint::kModerations:
      return "moderation";
    case model::Endpoint::kRerank:
      return "rerank";
    case model::Endpoint::kImages:
      return "image";
    case model::Endpoint::kAudio:
      return "audio";
    default:
      return "";
  }
}

std::string_view ProviderNameOf(provider::Type type, Conventions conventions) {
  switch (type) {
    case provider::Type::kGemini:
      return "gcp.gemini";
    case provider::Type::kVertex:
      return "gcp.vertex_ai";
    case provider::Type::kAzure:
      return "azure.ai.openai";
    case provider::Type::kBedrock:
      return "aws.bedrock";
    case provider::Type::kXai:
      return "x_ai";
    case provider::Type::kMistral:
      return conventions == Conventions::kLatest ? "mistral" : "mistral_ai";
    default:
      return provider::InfoOf(type).name;
  }
}

std::string ErrorOf(const Attempt& attempt) {
  return !attempt.error.empty()  ? std::string(attempt.error)
         : attempt.status >= 400 ? std::to_string(attempt.status)
                                 : "";
}

}  // namespace aurora::telemetry
