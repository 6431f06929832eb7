#include "dataplane/translate/translator/translate.h"

#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/adapt.h"
#include "dataplane/translate/ir/betas.h"
#include "dataplane/translate/ir/bounds.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/screen.h"
#include "dataplane/translate/ir/search.h"
#include "dataplane/translate/translator/files.h"
#include "dataplane/translate/translator/mixed_request.h"
#include "dataplane/translate/translator/relay.h"
#include "dataplane/translate/translator/vendor_fields.h"

namespace aurora::dialect {
namespace {

// The request as the client wrote it, for a provider of its own protocol.
// NOLINTNEXTLINE(readability-function-size): its seven parameters have nothing in common
void Relay(Json root, Protocol protocol, const Target& target, Workspace& workspace, const RequestFacts& facts,
           Losses& losses, TranslatedRequest& out) {
  Files* const files = facts.files;
  const bool takes_no_urls = target.type == provider::Type::kVertex || target.type == provider::Type::kBedrock;
  const bool bytes = files != nullptr && protocol == Protocol::kMessages && takes_no_urls;
  out.waits = bytes && !FindFiles(root, *files, workspace.arena, losses);
  if (bytes && !files->empty() && !out.waits) {
    CheckContent(CopiedFileBytes(root, *files, workspace.arena), root.raw().size(), files, losses);
  }
  if (!out.waits && !losses.refused()) {
    const Files none;
    CopyRequest(root, {protocol, target, bytes ? *files : none, facts.asks_usage, facts.extra_body}, workspace.arena,
                losses, out.body);
  }
}

// No provider accepts a tool result inside another one. A writer would also write the inner result once for each result
// around it, so the output would double with every level.
void RejectNestedResults(const Request& request, Losses& losses) {
  const auto is_result = [](const Block& block) { return block.kind == BlockKind::kToolResult; };
  for (const Message& message : request.messages) {
    for (const Block* block = request.begin(message); block != request.end(message); block += 1 + block->inside) {
      if (std::any_of(block + 1, block + 1 + block->inside, is_result)) {
        losses.RefuseItem(request.fields->list, message.index,
                          "A tool result contains another tool result. It may contain only text, images and files.",
                          "invalid_value");
        return;
      }
    }
  }
}

// Some editors send a body of the Responses API to the address of Chat Completions, and expect a Chat answer.
Protocol ProtocolOfBody(Json body, Protocol client) {
  return client == Protocol::kChat && !body["messages"] && body["input"] ? Protocol::kResponses : client;
}

// Leaves the request in the workspace's tree. Returns whether a provider of the client's protocol would accept it.
bool ParseRequest(std::string_view body, Protocol client, Workspace& workspace, Losses& losses) {
  if (!ParseObject(body, "", workspace.tree, losses) || client != Protocol::kChat) {
    return true;
  }
  const Json root = workspace.tree.root();
  if (!IsMixedRequest(root)) {
    return ProtocolOfBody(root, client) == client;
  }
  ParseObject(workspace.arena.Copy(AsPlainChat(root)), "", workspace.tree, losses);
  return false;
}

Target TargetFor(RequestFacts facts, bool relayed, memory::Arena& arena) {
  if (relayed) {
    facts.output_max = 0;  // The catalog's limit may be below what the model accepts.
  }
  return {.model = Escape(facts.model, arena),
          .provider = Escape(facts.provider, arena),
          .type = facts.type,
          .capabilities = CapabilitiesFor(facts),
          .betas = facts.betas};
}

std::vector<size_t> CallIdsOf(const Request& request) {
  std::vector<size_t> hashes;
  for (const Block& block : request.blocks) {
    if (block.kind == BlockKind::kToolCall) {
      hashes.push_back(std::hash<std::string_view>()(block.id));
    }
  }
  return hashes;
}

}  // namespace

Capabilities CapabilitiesFor(const RequestFacts& facts) {
  Capabilities capabilities =
      facts.capabilities != nullptr ? *facts.capabilities : provider::CapabilitiesOf(facts.type, facts.model);
  if (facts.output_max > 0) {
    capabilities.max_output_tokens = static_cast<int32_t>(std::min<int64_t>(facts.output_max, INT32_MAX));
  }
  return capabilities;
}

void ReadRequest(Json body, Protocol client, Request& request, memory::Arena& arena, Losses& losses) {
  constexpr size_t kBytesPerBlock = 768;  // in a long conversation
  request.Clear();
  request.blocks.reserve(std::min(body.raw().size() / kBytesPerBlock, kBlocksMax));
  request.client = ProtocolOfBody(body, client);
  const RequestFormat& format = InfoOf(request.client).request;
  request.fields = &format.fields;
  format.read(body, request, arena, losses);
  CheckMessageCount(request, InfoOf(client).request.fields.list, losses);
  RejectNestedResults(request, losses);
}

size_t BytesOf(const TranslatedRequest& request) {
  size_t bytes = request.body.size();
  for (const std::string& more : request.more) {
    bytes += more.size();
  }
  return bytes;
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
  losses.rules().settings = facts.unknown_names;
  out.relayed = ParseRequest(body, client, workspace, losses) && client == provider;
  if (losses.refused()) {
    out.refusal = RefusalOf(losses);
    return false;
  }
  workspace.Pause();
  const Json root = workspace.tree.root();
  const Target target = TargetFor(facts, out.relayed, workspace.arena);
  Request& request = workspace.request;
  const RequestFormat& from = InfoOf(client).request;
  const RequestFormat& to = InfoOf(provider).request;
  out.body.reserve(body.size() + body.size() / 16);  // growing would copy it, and leave up to half of it unused
  bool stream = from.stream_flag == StreamFlag::kInPath && facts.stream;
  if (out.relayed) {
    stream = stream || root["stream"].is_true();
    Relay(root, client, target, workspace, facts, losses, out);
  } else {
    const std::string hosted = ScreenRequest(root, InfoOf(ProtocolOfBody(root, client)).request.fields, losses);
    ReadRequest(root, client, request, workspace.arena, losses);
    request.stream = request.stream || stream;
    stream = request.stream;
    const std::string vendor_members =
        TakeVendorFields(root, {provider, target.capabilities, facts.extra_body}, request, losses);
    // A model that always searches costs no more with the client's filters.
    const bool may_search = facts.web_search || target.capabilities.web_search == Capabilities::Search::kAlways;
    const SearchOutcome search = AdaptSearch(request, provider, to.web_search(target), may_search, losses);
    out.plan.searches = search == SearchOutcome::kRuns;
    out.lacks_search = search == SearchOutcome::kUnsupported;
    RejectLostTool(out.plan.searches ? std::string_view() : hosted, request, losses);
    out.waits =
        facts.files != nullptr && !losses.refused() && !PutFiles(request, provider, target, *facts.files, losses);
    CheckContent(ContentBytes(request), body.size(), facts.files, losses);
    if (!losses.refused() && !out.waits) {
      workspace.Pause();
      out.plan.call_ids = CallIdsOf(request);
      AdaptRequest(request, provider, target.capabilities, workspace.arena, losses);
      to.write(request, target, workspace.arena, losses, out.plan.tools, out.body);
      out.body.insert(out.body.size() - 1, vendor_members);
    }
    out.plan.stream_usage =
        request.client == client ? request.stream_usage : root["stream_options"]["include_usage"].is_true();
    if (const auto settings = InfoOf(client).response.repeat_settings; settings != nullptr) {
      out.plan.settings = settings(root, facts.instructions);
    }
  }
  CheckWritten(BytesOf(out), body.size(), facts.files, losses);
  if (losses.refused()) {
    std::string().swap(out.body);
    out.refusal = RefusalOf(losses);
    return false;
  }
  if (provider == Protocol::kMessages && facts.type == provider::Type::kVertex) {
    out.betas = VertexBetas(facts.betas, losses);
  }
  out.dropped = losses.dropped();
  out.plan.stream = stream;
  to.append_path({.model = facts.model, .type = facts.type, .stream = stream}, out.operation);
  return true;
}

}  // namespace aurora::dialect
