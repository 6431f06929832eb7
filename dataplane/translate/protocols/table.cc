#include "dataplane/translate/protocols/table.h"

#include "dataplane/translate/anthropic/messages.h"
#include "dataplane/translate/bedrock/converse.h"
#include "dataplane/translate/cohere/cohere.h"
#include "dataplane/translate/gemini/gemini.h"
#include "dataplane/translate/gemini/interactions.h"
#include "dataplane/translate/openai/chat.h"
#include "dataplane/translate/openai/responses.h"
#include "dataplane/translate/protocols/errors.h"

namespace aurora::dialect {

// A protocol without a row does not compile.
constinit const std::array<const ProtocolInfo*, kProtocols> kProtocolTable = std::array{
    &kChatProtocol, &kResponsesProtocol, &kMessagesProtocol, &kGeminiProtocol, &kConverseProtocol, &kCohereProtocol,
};

llm::ErrorRenderer ErrorEventOf(Protocol client, model::Endpoint endpoint) {
  return endpoint == model::Endpoint::kInteractions ? WriteInteractionError : ErrorEventOf(client);
}

}  // namespace aurora::dialect
