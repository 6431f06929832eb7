#include "dataplane/guardrails/content/talk.h"

#include <algorithm>
#include <array>

#include "dataplane/translate/protocols/table.h"
#include "shared/http/message.h"

namespace aurora::guard {
namespace {

using dialect::Protocol;
using routes::RequestText;

// Whether the body has a prompt in a place that `protocol` lacks. The path may belong to the protocol that has it.
bool HasForeignPrompt(dialect::Json body, Protocol protocol) {
  constexpr auto kPlaces = std::to_array<std::string_view>(
      {"anthropic_version", "contents", "input", "inputs", "instances", "instructions", "message", "messages",
       "preamble", "prompt", "system", "systemInstruction", "system_instruction", "text"});
  const auto& own = dialect::InfoOf(protocol).request;
  for (const dialect::Json member : body) {
    const std::string_view name = member.name();
    const bool is_own = name == own.fields.list || std::ranges::count(own.prompt_members, name) > 0 ||
                        (protocol == Protocol::kMessages && name == "anthropic_version");
    if (!is_own &&
        std::ranges::any_of(kPlaces, [name](std::string_view place) { return http::EqualsIgnoreCase(name, place); })) {
      return true;
    }
  }
  return false;
}

// A passthrough request shows its protocol by its body. Amazon and Google also serve Anthropic's, with a version in it.
Talk TalkOfPassthrough(model::Dialect there, dialect::Json body, Protocol& protocol) {
  const bool has_messages = there != Protocol::kVertex && dialect::InfoOf(there).request.fields.list == "messages";
  protocol = has_messages ? there : Protocol::kChat;
  if (body["contents"]) {
    protocol = Protocol::kGemini;
  } else if (body["anthropic_version"] && there != Protocol::kChat && there != Protocol::kCohere) {
    protocol = Protocol::kMessages;
  }
  if (!body[dialect::InfoOf(protocol).request.fields.list] || HasForeignPrompt(body, protocol)) {
    return Talk::kUnclear;
  }
  if (protocol == Protocol::kConverse) {  // models of others that Amazon serves have other messages
    for (const dialect::Json message : body["messages"]) {
      if (!message["content"].is_array()) {
        return Talk::kUnclear;
      }
    }
  }
  return Talk::kYes;
}

// On a route of stored objects. Mistral generates on some, and a provider may ignore the end of "/v1/responses/".
bool MayGenerate(const routes::RouteInfo& route, dialect::Json body) {
  return body["inputs"] || (body["messages"] && route.path != "/v1/threads") ||
         (body["input"] && (body["model"] || route.dialect == Protocol::kResponses));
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
  return route.handling == routes::Handling::kAccount && MayGenerate(route, body) ? Talk::kUnclear : Talk::kNone;
}

}  // namespace aurora::guard
