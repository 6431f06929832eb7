// This node as an MCP server: for /mcp, and for a client that the named server cannot talk to.
#include <functional>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/mcp/gateway/exchange/exchange.h"

namespace aurora::mcp {
namespace {

constexpr std::string_view kCapabilities = R"({"tools":{"listChanged":true}})";
// A list depends on the caller, and on policy that may change at any time.
constexpr std::string_view kNotCached = R"("resultType":"complete","ttlMs":0,"cacheScope":"private")";

std::string DiscoverResult() {
  std::string result;
  dialect::JsonWriter writer(result);
  writer.Object().Array("supportedVersions").Text(kModernVersion).EndArray().Raw("capabilities", kCapabilities);
  writer.Raw(kNotCached).Object("_meta").Raw("io.modelcontextprotocol/serverInfo", kOwnInfo).EndObject().EndObject();
  return result;
}

}  // namespace

void Exchange::Serve(Outbox& out) {
  if (method_ != http::Method::kPost && modern_) {
    lines_ = "Allow: POST\r\n";
    RejectMessage(405, ErrorCode::kInvalidRequest, "This protocol version uses only POST.", out);
  } else if (method_ == http::Method::kGet) {
    Listen(out);
  } else if (!message_.is_request()) {  // also DELETE: no node keeps anything of a session
    if (message_.method() == kCancelled) {
      directory_.CancelCall(CallName(message_.payload()["requestId"].raw()));
    }
    Respond(method_ == http::Method::kDelete ? 200 : 202, "", model::Outcome::kSuccess, out);
  } else if (!modern_ || CheckEnvelope(out)) {
    ServeRequest(out);
  }
}

void Exchange::ServeRequest(Outbox& out) {
  const std::string& method = message_.method();
  if (is_call()) {
    const Servers* const servers = admission().catalog().mcp.get();
    const MergedTool found = named_ != nullptr    ? MergedTool{named_.get(), message_.name()}
                             : servers != nullptr ? servers->FindMerged(message_.name())
                                                  : MergedTool();
    server_ = found.server == nullptr ? nullptr : Share(found.server);
    tool_ = found.tool;
    bridged_ = true;
    CallTool(out);
  } else if (method == kListTools) {
    ListTools(out);
  } else if (modern_ && method == kListen) {
    Listen(out);
  } else if (modern_ && method == kDiscover) {
    Respond(200, ResultText(message_.id(), DiscoverResult()), model::Outcome::kSuccess, out);
  } else if (!modern_ && method == kInitialize) {
    Initialize(out);
  } else if (!modern_ && (method == "ping" || method == "logging/setLevel")) {
    Respond(200, ResultText(message_.id(), "{}"), model::Outcome::kSuccess, out);
  } else {
    RejectMessage(modern_ ? 404 : 200, ErrorCode::kMethodNotFound,
                  "Method not found. Only tools are served here; /mcp/NAME relays all that a server offers.", out);
  }
}

// False: the request has been rejected.
bool Exchange::CheckEnvelope(Outbox& out) {
  const Json version = message_.Meta(kMetaVersion);
  if (!version.is_string() || !message_.Meta(kMetaCapabilities).is_object()) {
    RejectMessage(400, ErrorCode::kInvalidParams,
                  "params._meta needs the protocol version and the client's capabilities.", out);
  } else if (const std::string_view header = headers_.Mismatch(message_, true); !header.empty()) {
    RejectMessage(400, ErrorCode::kHeaderMismatch,
                  context().arena->Join({header, " header does not match the request's body."}), out);
  } else if (version.text() != kModernVersion) {
    const std::string_view data =
        context().arena->Join({R"({"supported":[")", kModernVersion, R"("],"requested":)", version.raw(), "}"});
    Respond(400, ErrorText(message_.id(), ErrorCode::kUnsupportedVersion, "Unsupported protocol version", data),
            model::Outcome::kClientError, out);
  }
  return !finished();
}

void Exchange::Initialize(Outbox& out) {
  const std::string_view asked = message_.payload()["protocolVersion"].text();
  std::string result;
  dialect::JsonWriter writer(result);
  writer.Object().Text("protocolVersion", IsLegacyVersion(asked) ? asked : kLegacyVersions.front());
  writer.Raw("capabilities", kCapabilities).Raw("serverInfo", kOwnInfo).EndObject();
  lines_ = SessionLine("");
  Respond(200, ResultText(message_.id(), result), model::Outcome::kSuccess, out);
}

// By the loop's present policy, because a listener may stay for days.
std::vector<ServerPtr> Exchange::ServersInScope() const {
  std::vector<ServerPtr> scope;
  const std::shared_ptr<const Servers>& servers = context().snapshot->catalog->mcp;
  for (size_t i = 0; servers != nullptr && i < servers->list.size(); ++i) {
    const Server& server = servers->list[i];
    if ((named_ == nullptr || named_->name == server.name) && AccessNow(server) != Access::kNone) {
      scope.emplace_back(servers, &server);
    }
  }
  return scope;
}

// The elements of the list, in the order of their names, which keeps the prompt caches of providers valid.
std::string Exchange::VisibleTools(std::span<const ServerPtr> servers) {
  std::string tools;
  for (const ServerPtr& server : servers) {
    const Listing* const listing = directory_.Of(*server).listing.get();
    for (size_t i = 0; listing != nullptr && i < listing->tools.size(); ++i) {
      const Tool& tool = listing->tools[i];
      const std::string name = named_ != nullptr ? tool.name : server->MergedName(tool.name);
      if (!name.empty() && MayUseNow(*server, tool.name, tool.sha256)) {
        AppendTool(tool, name, modern_, tools);
      }
    }
  }
  return tools;
}

void Exchange::ListTools(Outbox& out) {
  const std::vector<ServerPtr> servers = ServersInScope();
  if (AwaitLists(servers, Need::kList)) {
    const std::string result =
        R"({"tools":[)" + VisibleTools(servers) + (modern_ ? "]," + std::string(kNotCached) + "}" : "]}");
    Respond(200, ResultText(message_.id(), result), model::Outcome::kSuccess, out);
  }
}

std::string Exchange::SubscriptionMeta() const {
  std::string meta;
  if (modern_) {
    dialect::JsonWriter(meta).Object("_meta").Raw(kMetaSubscription, message_.id()).EndObject();
  }
  return meta;
}

void Exchange::Listen(Outbox& out) {
  Await(Phase::kOwnStream, context().options.keepalive_comment);
  usage().stream = true;
  client().BeginStream("text/event-stream", "X-Accel-Buffering: no\r\n", out);
  usage().status = 200;
  const bool wants_tools = !modern_ || message_.payload()["notifications"]["toolsListChanged"].is_true();
  if (modern_) {
    const std::string params =
        "{" + SubscriptionMeta() + R"(,"notifications":)" + (wants_tools ? R"({"toolsListChanged":true}})" : "{}}");
    Write("", RequestText("", "notifications/subscriptions/acknowledged", params), out);
  }
  if (wants_tools) {
    directory_.Listen(*this);
    (void)ToolsHaveChanged(ServersInScope());
  }
}

// Since the last call. Every listener asks after each write of any policy, and a list may have megabytes.
bool Exchange::ToolsHaveChanged(std::span<const ServerPtr> servers) {
  const model::KeySecret* const secret = context().snapshot->FindKey(admission().key_hash());
  const ToolSources sources{context().snapshot->catalog->mcp, secret == nullptr ? nullptr : secret->key,
                            directory_.changes()};
  if (std::exchange(tool_sources_, sources) == sources && tools_hash_ != 0) {
    return false;
  }
  const size_t hash = std::hash<std::string>()(VisibleTools(servers)) | 1;
  return std::exchange(tools_hash_, hash) != hash;
}

void Exchange::TellChanges(Outbox& out) {
  if (tools_hash_ == 0 || client_blocked_) {
    return;
  }
  const std::vector<ServerPtr> servers = ServersInScope();
  for (const ServerPtr& server : servers) {
    directory_.Refresh(server, Directory::Age::kRecent);
  }
  if (ToolsHaveChanged(servers)) {
    Write("", RequestText("", "notifications/tools/list_changed", "{" + SubscriptionMeta() + "}"), out);
  }
}

std::string Exchange::CallName(std::string_view id) const {
  return SessionPurpose().append("\n").append(headers_.session).append("\n").append(id);
}

}  // namespace aurora::mcp
