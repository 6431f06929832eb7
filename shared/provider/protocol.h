// The protocols that clients and providers speak. Thread: constants.
#pragma once

#include <cstddef>
#include <cstdint>

namespace aurora::provider {

enum class Protocol : uint8_t {
  kChat,       // OpenAI's Chat Completions, and the routes around it such as embeddings and files
  kResponses,  // OpenAI's Responses; providers of kChat serve it if TypeInfo::responses is set
  kMessages,   // Anthropic's
  kGemini,
  kConverse,  // Amazon Bedrock's
  kCohere,
  // Only in TypeInfo, and always last: the model decides. kMessages for models named "claude", otherwise kGemini.
  kVertex,

  // The same by vendor.
  kOpenAi = kChat,
  kAnthropic = kMessages,
};
using Dialect = Protocol;

// How many protocols a body can be written in.
inline constexpr size_t kProtocols = static_cast<size_t>(Protocol::kVertex);

// The TypeInfo::dialect of the providers that belong to this protocol.
constexpr Protocol FamilyOf(Protocol protocol) {
  return protocol == Protocol::kResponses ? Protocol::kChat : protocol;
}

}  // namespace aurora::provider
