#include "dataplane/translate/cohere/cohere.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/openai/chat.h"

namespace aurora::dialect {
namespace {

// Texts that the model may cite. They become the first part of the conversation.
void ReadDocuments(Json documents, Request& request, memory::Arena& arena) {
  if (documents.empty()) {
    return;
  }
  request.Add(Role::kSystem, 0);
  for (const Json document : documents) {
    if (request.full()) {
      return;
    }
    const Json data = document["data"];
    Block& block = request.Add(BlockKind::kText);
    block.text = document.is_string() ? document.text() : Escape((data ? data : document).raw(), arena);
  }
}

void ReadThinkingWish(Json thinking, Request& request) {
  if (thinking["type"].text() == "disabled") {
    request.thinking.effort = Effort::kNone;
  } else if (thinking) {
    request.thinking.budget = thinking["token_budget"].Int().value_or(BudgetOf(Effort::kMedium));
    request.thinking.show = true;
  }
}

void ReadCohereChoice(Json member, Request& request, Losses& losses) {
  request.choice.choice = member.text() == "NONE"       ? Choice::kNone
                          : member.text() == "REQUIRED" ? Choice::kAny
                                                        : Choice::kUnset;
  if (member && request.choice.choice == Choice::kUnset) {
    losses.Drop("tool_choice");
  }
}

void ReadCohereFormat(Json member, Request& request) {
  const Json schema = member["json_schema"] ? member["json_schema"] : member["schema"];
  request.format.format = schema                                   ? Format::kSchema
                          : member["type"].text() == "json_object" ? Format::kJson
                                                                   : Format::kText;
  request.format.schema = {schema, false};
}

}  // namespace

void ReadCohereRequest(Json body, Request& request, memory::Arena& arena, Losses& losses) {
  ReadDocuments(body["documents"], request, arena);
  for (const Json member : body) {
    const std::string_view name = member.name();
    if (name == "model" || name == "documents") {
      continue;
    }
    if (name == "messages") {
      ReadChatMessages(member, request, arena, losses);
    } else if (name == "tools") {
      ReadChatTools(member, request, arena, losses);
    } else if (name == "strict_tools") {
      continue;  // it follows the tools, whatever the order of the members
    } else if (name == "tool_choice") {
      ReadCohereChoice(member, request, losses);
    } else if (name == "max_tokens") {
      request.output_max = member.Int().value_or(0);
    } else if (name == "temperature") {
      request.temperature = member;
    } else if (name == "p") {
      request.top_p = member;
    } else if (name == "k") {
      request.top_k = member;
    } else if (name == "stop_sequences") {
      for (const Json stop : member) {
        request.stop.push_back(stop.text());
      }
    } else if (name == "response_format") {
      ReadCohereFormat(member, request);
    } else if (name == "thinking") {
      ReadThinkingWish(member, request);
    } else if (name == "stream") {
      request.stream = member.is_true();
    } else {
      ReadPlain(member, request);
    }
  }
  const bool strict = body["strict_tools"].is_true();
  for (Tool& tool : request.tools) {
    tool.strict = strict;
  }
  CheckChoice(request, losses);
}

}  // namespace aurora::dialect
