#include "dataplane/guardrails/content/talk.h"

#include <algorithm>
#include <array>

#include "dataplane/guardrails/content/files.h"
#include "dataplane/guardrails/content/spelling.h"
#include "dataplane/http/payload/body_format.h"
#include "dataplane/http/payload/multipart.h"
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

// Raw audio has no marks, so any binary body counts in which no parser finds a request.
bool IsFormOrBinary(std::string_view text) {
  const FileKind kind = KindOfFile("", text);
  return llm::ScanMultipart(text.substr(text.starts_with("\r\n") ? 2 : 0)).valid || kind == FileKind::kMedia ||
         (kind != FileKind::kText && !llm::BeginsLikeJsonObject(text) &&
          text.find("\"model\"") == std::string_view::npos);
}

}  // namespace

Talk TalkOf(const routes::RouteInfo& route, model::Dialect there, dialect::Json body, Protocol& protocol) {
  // Editors send a body of Responses to Chat Completions, and the translation reads it as that.
  const bool of_responses = route.endpoint == model::Endpoint::kChatCompletions && !body["messages"] && body["input"];
  protocol = of_responses ? Protocol::kResponses : route.dialect;
  switch (route.request_text) {
    case RequestText::kConversation:
    case RequestText::kInteraction:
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

bool MayConverse(const routes::RouteInfo& route, std::string_view text, dialect::Json body) {
  const bool stored = route.handling == routes::Handling::kAccount;
  if (route.endpoint == model::Endpoint::kFiles || route.path == "/v1/threads" ||
      (!stored && route.request_text == RequestText::kNoPrompt)) {
    return false;
  }
  if (!body.is_object()) {
    return !IsFormOrBinary(text) && text.find_first_of("{[=") != std::string_view::npos;
  }
  const auto has = [body](std::string_view wanted) {
    bool found = false;
    for (const dialect::Json member : body) {
      found = found || http::EqualsIgnoreCase(member.name(), wanted) || !IsKeyword(member.name());
    }
    return found;
  };
  return has("messages") || has("inputs") ||
         (stored ? has("input") && (has("model") || route.dialect == Protocol::kResponses)
                 : has("input") || has("contents") || has("prompt"));
}

}  // namespace aurora::guard
