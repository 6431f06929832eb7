#include "dataplane/telemetry/tracing/names.h"

#include <string>

namespace aurora::telemetry {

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
