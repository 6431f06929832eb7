#include "dataplane/translate/clouds/chunk_usage.h"

#include <string>

#include "dataplane/http/payload/event_facts.h"
#include "dataplane/http/payload/json_members.h"
#include "shared/crypto/encoding.h"

namespace aurora::clouds {
namespace {

std::string UsageOfMetrics(std::string_view metrics) {
  const auto count = [metrics](std::string_view name) {
    const std::string_view value = llm::FindMember(metrics, name);
    return std::string(value.empty() ? "0" : value);
  };
  return R"({"usage":{"input_tokens":)" + count("inputTokenCount") + R"(,"output_tokens":)" +
         count("outputTokenCount") + R"(,"cache_read_input_tokens":)" + count("cacheReadInputTokenCount") +
         R"(,"cache_creation_input_tokens":)" + count("cacheWriteInputTokenCount") + "}}";
}

}  // namespace

uint32_t MeterChunk(std::string_view payload, llm::UsageMeter& meter, model::TokenCounts& tokens) {
  std::string encoded(llm::FindMember(payload, "bytes"));
  std::erase_if(encoded, [](char c) { return c == '"' || c == '\\'; });  // JSON may escape a slash.
  const std::string data = crypto::Base64Decode(encoded).value_or("");
  meter.ReadWhole(data, tokens);

  // Amazon counts for every model, but a model's own report has more detail.
  if (const std::string_view metrics =
          tokens.output > 0 ? "" : llm::FindMember(data, "amazon-bedrock-invocationMetrics");
      !metrics.empty()) {
    meter.ReadWhole(UsageOfMetrics(metrics), tokens);
  }
  return static_cast<uint32_t>(llm::ReadFactsOfDocument(data).quarters);
}

}  // namespace aurora::clouds
