#include "dataplane/guardrails/content/talk.h"

#include "dataplane/translate/protocols/table.h"

namespace aurora::guard {
namespace {

using dialect::Protocol;
using routes::RequestText;

// A passthrough request shows its protocol by its body. Amazon and Google also serve Anthropic's, with a version in it.
Talk TalkOfPassthrough(model::Dialect there, dialect::Json body, Protocol& protocol) {
  if (body["contents"]) {
    protocol = Protocol::kGemini;
    return Talk::kYes;
  }
  if (!body["messages"]) {
    return Talk::kUnclear;
  }
  const bool has_messages = there != Protocol::kVertex && dialect::InfoOf(there).request.fields.list == "messages";
  protocol = body["anthropic_version"] ? Protocol::kMessages : has_messages ? there : Protocol::kChat;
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

Talk TalkOf(const routes::RouteInfo& route, model::Dialect there, dialect::Json body, Protocol& protocol) {
  protocol = route.dialect;
  switch (route.request_text) {
    case RequestText::kConversation:
      return Talk::kYes;
    case RequestText::kConversationIfListed:
      return body[dialect::InfoOf(protocol).request.fields.list] ? Talk::kYes : Talk::kNone;
    case RequestText::kAnyProtocol:
      return TalkOfPassthrough(there, body, protocol);
    case RequestText::kPromptWithoutPlace:
      return Talk::kUnclear;
    case RequestText::kNoPrompt:
      break;
  }
  return Talk::kNone;
}

}  // namespace aurora::guard
