#include "dataplane/translate/translator/translate.h"

#include <algorithm>

#include "dataplane/translate/ir/json_writer.h"
#include "dataplane/translate/translator/files.h"
#include "dataplane/translate/translator/relay.h"
#include "shared/http/url.h"

namespace aurora::dialect {
namespace {

void AppendSegment(std::string_view text, std::string& out) {
  http::PercentEncode(text, [&out](std::string_view part) { out += part; });
}

// Vertex AI has every maker's models below one address, each with the protocol of its maker.
void WriteVertexOperation(Protocol provider, std::string_view model, bool stream, std::string& out) {
  if (provider == Protocol::kGemini) {
    out = "/publishers/google";
    AppendGeminiPath(model, out);
    out += stream ? ":streamGenerateContent?alt=sse" : ":generateContent";
    return;
  }
  out = "/publishers/anthropic/models/";
  AppendSegment(model, out);
  out += stream ? ":streamRawPredict" : ":rawPredict";
}

void WriteOperation(Protocol provider, std::string_view model, bool stream, std::string& out) {
  switch (provider) {
    case Protocol::kChat:
      out = "/chat/completions";
      return;
    case Protocol::kResponses:
      out = "/responses";
      return;
    case Protocol::kMessages:
      out = "/messages";
      return;
    case Protocol::kGemini:
      AppendGeminiPath(model, out);
      out += stream ? ":streamGenerateContent?alt=sse" : ":generateContent";
      return;
    case Protocol::kConverse:
      AppendBedrockPath(model, out);
      out += stream ? "/converse-stream" : "/converse";
      return;
    case Protocol::kCohere:
      out = "/chat";
  }
}

void WriteRequest(Protocol provider, const Request& request, const Target& target, memory::Arena& arena, Losses& losses,
                  TranslatedRequest& out) {
  switch (provider) {
    case Protocol::kChat:
      WriteChatRequest(request, target, arena, losses, out.plan.tools, out.body);
      return;
    case Protocol::kResponses:
      WriteResponsesRequest(request, target, arena, losses, out.plan.tools, out.body);
      return;
    case Protocol::kMessages:
      WriteMessagesRequest(request, target, arena, losses, out.plan.tools, out.body);
      return;
    case Protocol::kGemini:
      WriteGeminiRequest(request, target, arena, losses, out.plan.tools, out.body);
      return;
    case Protocol::kConverse:
      WriteConverseRequest(request, target, arena, losses, out.plan.tools, out.body);
      return;
    case Protocol::kCohere:
      WriteCohereRequest(request, target, arena, losses, out.plan.tools, out.body);
  }
}

// The request as the client wrote it, for a provider of its own protocol.
// NOLINTNEXTLINE(readability-function-size): its seven parameters have nothing in common
void Relay(Json root, Protocol protocol, const Target& target, Workspace& workspace, Files* files, Losses& losses,
           TranslatedRequest& out) {
  const bool bytes = files != nullptr && protocol == Protocol::kMessages && target.type == provider::Type::kVertex;
  out.waits = bytes && !FindFiles(root, *files, workspace.arena, losses);
  if (!out.waits) {
    const Files none;
    CopyRequest(root, protocol, target, bytes ? *files : none, workspace.arena, out.body);
  }
}

void ReadProtocol(Json body, Request& request, memory::Arena& arena, Losses& losses) {
  switch (request.client) {
    case Protocol::kChat:
      ReadChatRequest(body, request, arena, losses);
      return;
    case Protocol::kResponses:
      ReadResponsesRequest(body, request, arena, losses);
      return;
    case Protocol::kMessages:
      ReadMessagesRequest(body, request, arena, losses);
      return;
    case Protocol::kGemini:
      ReadGeminiRequest(body, request, arena, losses);
      return;
    case Protocol::kConverse:
      ReadConverseRequest(body, request, arena, losses);
      return;
    case Protocol::kCohere:
      ReadCohereRequest(body, request, arena, losses);
  }
}

// No provider accepts a tool result inside another one. A writer would also write the inner result once for each result
// around it, so the output would double with every level.
void RejectNestedResults(const Request& request, Losses& losses) {
  const auto is_result = [](const Block& block) { return block.kind == BlockKind::kToolResult; };
  for (const Message& message : request.messages) {
    for (const Block* block = request.begin(message); block != request.end(message); block += 1 + block->inside) {
      if (std::any_of(block + 1, block + 1 + block->inside, is_result)) {
        losses.RefuseItem(ListName(request.client), message.index,
                          "A tool result contains another tool result. It may contain only text, images and files.",
                          "invalid_value");
        return;
      }
    }
  }
}

}  // namespace

void ReadRequest(Json body, Protocol client, Request& request, memory::Arena& arena, Losses& losses) {
  // Some editors send a body of the Responses API to the address of Chat Completions, and expect a Chat answer.
  const bool misplaced = client == Protocol::kChat && !body["messages"] && body["input"];
  request.Clear();
  request.client = misplaced ? Protocol::kResponses : client;
  ReadProtocol(body, request, arena, losses);
  RejectNestedResults(request, losses);
}

void AppendGeminiPath(std::string_view model, std::string& out) {
  constexpr std::string_view kFolder = "models/";
  out += "/models/";
  AppendSegment(model.substr(model.starts_with(kFolder) ? kFolder.size() : 0), out);
}

void AppendBedrockPath(std::string_view model, std::string& out) {
  out += "/model/";
  AppendSegment(model, out);
}

Failure RefusalOf(const Losses& losses) {
  return {.status = 400,
          .code = std::string(losses.code()),
          .message = std::string(losses.message()),
          .param = std::string(losses.param())};
}

bool TranslateRequest(Workspace& workspace, Protocol client, Protocol provider, std::string_view body,
                      const RequestFacts& facts, TranslatedRequest& out) {
  out = TranslatedRequest();
  workspace.Reset();
  Losses losses;
  if (!workspace.tree.Parse(body) || !workspace.tree.root().is_object()) {
    losses.Refuse("", "The body is not a JSON object.", "invalid_json");
    out.refusal = RefusalOf(losses);
    return false;
  }
  const Json root = workspace.tree.root();
  Target target;
  target.model = Escape(facts.model, workspace.arena);
  target.provider = Escape(facts.provider, workspace.arena);
  target.type = facts.type;
  target.output_max = facts.output_max;
  Request& request = workspace.request;
  bool stream = (client == Protocol::kGemini || client == Protocol::kConverse) && facts.stream;
  if (client == provider) {
    stream = stream || root["stream"].is_true();
    Relay(root, client, target, workspace, facts.files, losses, out);
  } else {
    ReadRequest(root, client, request, workspace.arena, losses);
    request.stream = request.stream || stream;
    stream = request.stream;
    if (request.full()) {
      losses.Refuse(ListName(client), "There are too many messages.", "invalid_value");
    }
    // Google's models take either functions or their own search, and no other search is carried over.
    out.plan.searches = provider == Protocol::kGemini && !request.search.empty() && request.tools.empty();
    if (!request.search.empty() && !out.plan.searches) {
      losses.Drop(request.search);
    }
    out.waits =
        facts.files != nullptr && !losses.refused() && !PutFiles(request, provider, target, *facts.files, losses);
    if (!losses.refused() && !out.waits) {
      WriteRequest(provider, request, target, workspace.arena, losses, out);
    }
    out.dropped = losses.dropped();
    out.plan.stream_usage = request.stream_usage;
  }
  if (losses.refused()) {
    out.body.clear();
    out.refusal = RefusalOf(losses);
    return false;
  }
  out.plan.stream = stream;
  (facts.type == provider::Type::kVertex ? WriteVertexOperation : WriteOperation)(provider, facts.model, stream,
                                                                                  out.operation);
  return true;
}

}  // namespace aurora::dialect
