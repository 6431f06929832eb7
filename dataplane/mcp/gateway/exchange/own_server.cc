#include "dataplane/mcp/gateway/exchange/own_server.h"

#include <functional>
#include <utility>

#include "dataplane/base/json/json_writer.h"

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

OwnServer::Decision OwnServer::Error(int status, ErrorCode code, std::string_view text) const {
  return {.status = status,
          .message = ErrorText(in_.message.id(), code, text),
          .outcome = model::Outcome::kClientError,
          .error = std::string(text)};
}

OwnServer::Decision OwnServer::Serve() {
  if (in_.method != http::Method::kPost && in_.modern) {
    Decision error = Error(405, ErrorCode::kInvalidRequest, "This protocol version uses only POST.");
    error.headers = "Allow: POST\r\n";
    return error;
  }
  if (in_.method == http::Method::kGet) {
    return {Decision::kListener};
  }
  if (!in_.message.is_request()) {  // also DELETE: no node keeps anything of a session
    if (in_.message.method() == kCancelled) {
      directory_.CancelCall(in_.CallName(in_.message.payload()["requestId"].raw()));
    }
    return {.status = in_.method == http::Method::kDelete ? 200 : 202};
  }
  std::optional<Decision> error = in_.modern ? CheckEnvelope() : std::nullopt;
  return error.has_value() ? *std::move(error) : ServeRequest();
}

OwnServer::Decision OwnServer::ServeRequest() const {
  const std::string& method = in_.message.method();
  if (in_.is_call()) {
    return {Decision::kToolCall};
  }
  if (method == kListTools) {
    return {Decision::kToolList};
  }
  if (in_.modern && method == kListen) {
    return {Decision::kListener};
  }
  if (in_.modern && method == kDiscover) {
    return Result(DiscoverResult());
  }
  if (!in_.modern && method == kInitialize) {
    return Initialize();
  }
  if (!in_.modern && (method == "ping" || method == "logging/setLevel")) {
    return Result("{}");
  }
  return Error(in_.modern ? 404 : 200, ErrorCode::kMethodNotFound,
               "Method not found. Only tools are served here; /mcp/NAME relays all that a server offers.");
}

std::optional<OwnServer::Decision> OwnServer::CheckEnvelope() const {
  memory::Arena& arena = *in_.context.arena;
  const Json version = in_.message.Meta(kMetaVersion);
  if (!version.is_string() || !in_.message.Meta(kMetaCapabilities).is_object()) {
    return Error(400, ErrorCode::kInvalidParams,
                 "params._meta needs the protocol version and the client's capabilities.");
  }
  if (const std::string_view header = in_.headers.Mismatch(in_.message, true); !header.empty()) {
    return Error(400, ErrorCode::kHeaderMismatch, arena.Join({header, " header does not match the request's body."}));
  }
  if (version.text() == kModernVersion) {
    return std::nullopt;
  }
  const std::string_view data =
      arena.Join({R"({"supported":[")", kModernVersion, R"("],"requested":)", version.raw(), "}"});
  return Decision{
      .status = 400,
      .message = ErrorText(in_.message.id(), ErrorCode::kUnsupportedVersion, "Unsupported protocol version", data),
      .outcome = model::Outcome::kClientError};
}

OwnServer::Decision OwnServer::Initialize() const {
  const std::string_view asked = in_.message.payload()["protocolVersion"].text();
  std::string result;
  dialect::JsonWriter writer(result);
  writer.Object().Text("protocolVersion", IsLegacyVersion(asked) ? asked : kLegacyVersions.front());
  writer.Raw("capabilities", kCapabilities).Raw("serverInfo", kOwnInfo).EndObject();
  return {.message = ResultText(in_.message.id(), result), .headers = in_.SessionLine("")};
}

MergedTool OwnServer::FindTool() const {
  const Servers* const servers = in_.admission.catalog().mcp.get();
  return in_.named != nullptr ? MergedTool{in_.named.get(), in_.message.name()}
         : servers != nullptr ? servers->FindMerged(in_.message.name())
                              : MergedTool();
}

std::vector<ServerPtr> OwnServer::ServersInScope() const {
  std::vector<ServerPtr> scope;
  const std::shared_ptr<const Servers>& servers = in_.context.snapshot->catalog->mcp;
  for (size_t i = 0; servers != nullptr && i < servers->list.size(); ++i) {
    const Server& server = servers->list[i];
    if ((in_.named == nullptr || in_.named->name == server.name) && in_.AccessNow(server) != Access::kNone) {
      scope.push_back(in_.delegation.Of({servers, &server}));
    }
  }
  return scope;
}

// The elements of the list, in the order of their names, which keeps the prompt caches of providers valid.
std::string OwnServer::VisibleTools(std::span<const ServerPtr> servers) const {
  std::string tools;
  for (const ServerPtr& server : servers) {
    const Listing* const listing = directory_.Of(*server).listing.get();
    for (size_t i = 0; listing != nullptr && i < listing->tools.size(); ++i) {
      const Tool& tool = listing->tools[i];
      const std::string name = in_.named != nullptr ? tool.name : server->MergedName(tool.name);
      if (!name.empty() && in_.MayUseNow(*server, tool.name, tool.sha256)) {
        AppendTool(tool, name, in_.modern, tools);
      }
    }
  }
  return tools;
}

std::string OwnServer::ListTools(std::span<const ServerPtr> servers) const {
  return ResultText(in_.message.id(), R"({"tools":[)" + VisibleTools(servers) +
                                          (in_.modern ? "]," + std::string(kNotCached) + "}" : "]}"));
}

std::string OwnServer::SubscriptionMeta() const {
  std::string meta;
  if (in_.modern) {
    dialect::JsonWriter(meta).Object("_meta").Raw(kMetaSubscription, in_.message.id()).EndObject();
  }
  return meta;
}

std::string OwnServer::Listen(Directory::Waiter& waiter) {
  const bool wants_tools = !in_.modern || in_.message.payload()["notifications"]["toolsListChanged"].is_true();
  if (wants_tools) {
    directory_.Listen(waiter);
    (void)ToolsHaveChanged(ServersInScope());
  }
  const std::string params =
      "{" + SubscriptionMeta() + R"(,"notifications":)" + (wants_tools ? R"({"toolsListChanged":true}})" : "{}}");
  return in_.modern ? RequestText("", "notifications/subscriptions/acknowledged", params) : "";
}

// Since the last call. Every listener asks after each write of any policy, and a list may have megabytes.
bool OwnServer::ToolsHaveChanged(std::span<const ServerPtr> servers) {
  const model::KeySecret* const secret = in_.context.snapshot->FindKey(in_.admission.key_hash());
  const ToolSources sources{in_.context.snapshot->catalog->mcp, secret == nullptr ? nullptr : secret->key,
                            directory_.changes()};
  if (std::exchange(tool_sources_, sources) == sources && tools_hash_ != 0) {
    return false;
  }
  const size_t hash = std::hash<std::string>()(VisibleTools(servers)) | 1;
  return std::exchange(tools_hash_, hash) != hash;
}

std::string OwnServer::TakeChanges() {
  if (tools_hash_ == 0) {
    return "";
  }
  const std::vector<ServerPtr> servers = ServersInScope();
  for (const ServerPtr& server : servers) {
    directory_.Refresh(server, Directory::Age::kRecent);
  }
  return ToolsHaveChanged(servers) ? RequestText("", "notifications/tools/list_changed", "{" + SubscriptionMeta() + "}")
                                   : "";
}

std::string OwnServer::EndOfSubscription() const {
  return in_.modern ? ResultText(in_.message.id(), "{" + SubscriptionMeta() + R"(,"resultType":"complete"})") : "";
}

}  // namespace aurora::mcp
