#include "dataplane/guardrails/content/talk.h"

namespace aurora::guard {
namespace {

using dialect::Protocol;
using model::Endpoint;

// A passthrough request shows its protocol by its body. Amazon and Google also serve Anthropic's, with a version in it.
Talk TalkOfPassthrough(model::Dialect there, dialect::Json body, Protocol& protocol) {
  if (body["contents"]) {
    protocol = Protocol::kGemini;
    return Talk::kYes;
  }
  if (!body["messages"]) {
    return Talk::kUnclear;
  }
  protocol = there == model::Dialect::kAnthropic || body["anthropic_version"] ? Protocol::kMessages
             : there == model::Dialect::kCohere                               ? Protocol::kCohere
             : there == model::Dialect::kConverse                             ? Protocol::kConverse
                                                                              : Protocol::kChat;
  if (protocol == Protocol::kConverse) {  // models of others that Amazon serves have other messages
    for (const dialect::Json message : body["messages"]) {
      if (!message["content"].is_array()) {
        return Talk::kUnclear;
      }
    }
  }
  return Talk::kYes;
}

}  // namespace

Talk TalkOf(model::Endpoint endpoint, model::Dialect there, dialect::Json body, Protocol& protocol) {
  switch (endpoint) {
    case Endpoint::kChatCompletions:
      protocol = Protocol::kChat;
      return Talk::kYes;
    case Endpoint::kMessages:
    case Endpoint::kCountTokens:
      protocol = Protocol::kMessages;
      return Talk::kYes;
    case Endpoint::kResponses:
    case Endpoint::kInputTokens:
      protocol = Protocol::kResponses;
      return Talk::kYes;
    case Endpoint::kConverse:
      protocol = Protocol::kConverse;
      return Talk::kYes;
    case Endpoint::kCohereChat:
      protocol = Protocol::kCohere;
      return Talk::kYes;
    case Endpoint::kGenerateContent:
      protocol = Protocol::kGemini;
      return body["contents"] ? Talk::kYes : Talk::kNone;
    case Endpoint::kCompletions:
    case Endpoint::kBatches:
      return Talk::kUnclear;
    case Endpoint::kPassthrough:
      return TalkOfPassthrough(there, body, protocol);
    default:
      return Talk::kNone;
  }
}

}  // namespace aurora::guard
