// From the request's headers to the decision who responds.
#include <algorithm>
#include <array>

#include "dataplane/mcp/gateway/exchange/exchange.h"
#include "dataplane/routing/auth/authenticate.h"
#include "dataplane/routing/auth/session_token.h"
#include "shared/http/url.h"

namespace aurora::mcp {
namespace {

constexpr std::string_view kMetadataPath = "/.well-known/oauth-protected-resource";
constexpr int64_t kSessionSeconds = 7 * 86'400;
// The text, its parsed form, what guardrails read, and the socket's queue.
constexpr uint64_t kMessageCopies = 4;

// What a caller needs who may use only some tools. Resources and prompts have no rules of their own.
bool ConcernsOnlyTools(std::string_view method) {
  constexpr auto kMethods = std::to_array<std::string_view>({kInitialize, kDiscover, "ping", "logging/setLevel"});
  return method.empty() || std::ranges::find(kMethods, method) != kMethods.end() || method == kListTools ||
         method == kCallTool || method == kListen || method.starts_with("notifications/") ||
         method.starts_with("tasks/");
}

// The member that holds the list; "": the method lists nothing.
std::string_view ListOf(std::string_view method) {
  return method == "resources/list"             ? "resources"
         : method == "resources/templates/list" ? "resourceTemplates"
         : method == "prompts/list"             ? "prompts"
                                                : "";
}

// How long a request waits for a list that is being read. A failing server must not delay the lists of the others.
Duration PatienceFor(const Directory::Entry& entry, bool needs_it, bool wants_fresh) {
  if (needs_it) {
    return kDialogueTimeMax + Duration::Seconds(1);
  }
  if (entry.listing == nullptr && entry.problem.empty()) {
    return Duration::Seconds(3);
  }
  return !wants_fresh ? Duration() : Duration::Millis(entry.problem.empty() ? 1000 : 250);
}

// Also for a server that does not exist, because the caller is not known.
bool IsResource(std::string_view path) {
  return path == "/mcp" || (path.starts_with("/mcp/") && IsHeaderName(path.substr(5)));
}

admission::Rejection TooLarge() {
  return admission::ClientError(413, "request_too_large", "An MCP message may have at most 8 MiB.");
}

}  // namespace

void Exchange::Begin(const http::Head& head, Outbox& out) {
  started_ = context().now;
  method_ = head.method;
  if (route().handling == routes::Handling::kMcpMetadata) {
    AnswerMetadata(http::PathOf(head.target).substr(kMetadataPath.size()), out);
    return;
  }
  headers_.Read(head);
  if (context().recorder != nullptr) {
    tracer_.Begin(*context().recorder, head, context().rng);
  }
  if (const Rejected rejected = Admit(head)) {
    Reject(*rejected, out);
    return;
  }
  Await(Phase::kReadBody, context().options.body_timeout);
  exchange::ContinueIfExpected(head, out);
}

void Exchange::AnswerMetadata(std::string_view path, Outbox& out) {
  if (options_.public_url.empty() || options_.issuer.empty() || !(path.empty() || IsResource(path))) {
    Handler::Reject(admission::ClientError(404, "not_found", "This gateway names no authorization server."), out);
    return;
  }
  std::string json = R"({"resource":)";
  llm::AppendJsonString(json, options_.public_url + std::string(path));
  llm::AppendJsonString(json += R"(,"authorization_servers":[)", options_.issuer);
  json += R"(],"bearer_methods_supported":["header"]})";
  Respond(200, json, model::Outcome::kSuccess, out);
}

admission::Rejected Exchange::Admit(const http::Head& head) {
  memory::Arena& arena = *context().arena;
  if (head.Find("origin") != nullptr && client().common_headers().empty()) {
    return admission::Forbidden("origin_not_allowed", "This web page is not listed in server.cors_origins.");
  }
  std::string_view path = http::PathOf(head.target);
  path.remove_suffix(path.ends_with('/') ? 1 : 0);
  if (Rejected rejected = Authenticate(head, policy::ExtractHeaderCredential(head))) {
    if (rejected->error.status == 401 && !options_.public_url.empty() && !options_.issuer.empty()) {
      rejected->headers = arena.Join({"WWW-Authenticate: Bearer resource_metadata=\"", options_.public_url,
                                      kMetadataPath, IsResource(path) ? path : "", "\"\r\n"});
    }
    return rejected;
  }
  if (path != route().path) {
    const std::string_view name = path.substr(route().path.size() + 1);
    const Servers* const servers = admission().catalog().mcp.get();
    const Server* const server = servers == nullptr ? nullptr : servers->Find(name);
    if (server == nullptr || AccessNow(*server) == Access::kNone) {
      return admission::ClientError(
          404, "mcp_server_not_found",
          arena.Join({"This API key has no tools on an MCP server named '", name.substr(0, 64), "'."}));
    }
    named_ = Share(server);
  }
  if (head.content_length > std::min<uint64_t>(kMessageBytesMax, context().options.body_bytes_max)) {
    return TooLarge();
  }
  if (!answer::IsIdentity(head)) {
    return admission::ClientError(415, "unsupported_encoding", "An MCP message must not be compressed.");
  }
  return headers_.session.empty() ? std::nullopt : OpenSessionId();
}

std::string Exchange::SessionPurpose() const {
  std::string purpose = "mcp session\n";
  purpose.append(record().auth_key_id.view()).append("\n").append(record().user_path.view());
  return named_ == nullptr ? purpose : purpose.append("\n").append(named_->name).append("\n").append(named_->url);
}

// The content of an id is the server's own id, or nothing if this node is the server.
admission::Rejected Exchange::OpenSessionId() {
  std::optional<std::string> content =
      policy::OpenToken(admission().catalog(), SessionPurpose(), context().unix_us / 1'000'000, headers_.session);
  if (!content.has_value()) {
    return admission::ClientError(404, "mcp_session_not_found", "The session was not found. Initialize a new one.");
  }
  session_.id = *std::move(content);
  return std::nullopt;
}

std::string Exchange::SessionLine(std::string_view content) const {
  std::string line;
  const int64_t expires_s = context().unix_us / 1'000'000 + kSessionSeconds;
  http::AppendHeader(line, kSessionHeader,
                     policy::SealToken(admission().catalog(), SessionPurpose(), expires_s, content));
  return line;
}

void Exchange::RequestBody(std::string_view bytes, Outbox& out) {
  if (finished()) {
    return;
  }
  const size_t size = body_.size() + bytes.size();
  usage().request_bytes = size;
  const bool fits = size <= std::min<uint64_t>(kMessageBytesMax, context().options.body_bytes_max);
  if (const Rejected rejected =
          fits ? HoldMemory(size > memory::kUncountedBytes ? kMessageCopies * size : 0) : TooLarge()) {
    client().CloseConnection();
    Reject(*rejected, out);
  } else {
    body_ += bytes;
  }
}

void Exchange::RequestEnd(Outbox& out) {
  if (finished()) {
    return;
  }
  modern_ = !headers_.version.empty() && !IsLegacyVersion(headers_.version);
  if (method_ != http::Method::kPost) {
    body_.clear();
    Route(out);
    return;
  }
  if (const Message::Problem problem = message_.Parse(body_); !problem.text.empty()) {
    RejectMessage(400, problem.code, problem.text, out);
    return;
  }
  modern_ = modern_ || message_.Meta(kMetaVersion);
  const std::string_view mismatch = headers_.repeated ? "A repeated" : headers_.Mismatch(message_, false);
  if (!mismatch.empty()) {
    RejectMessage(400, ErrorCode::kHeaderMismatch,
                  context().arena->Join({mismatch, " header does not match the request's body."}), out);
    return;
  }
  Route(out);
}

// Runs again after each wait for the directory.
void Exchange::Route(Outbox& out) {
  if (named_ == nullptr) {
    Serve(out);
    return;
  }
  if (!AwaitLists({&named_, 1}, Need::kGeneration)) {
    return;
  }
  const Listing* const listing = directory_.Of(*named_).listing.get();
  bool speaks = listing == nullptr || (modern_ ? listing->modern : listing->legacy);
  if (!modern_ && !headers_.session.empty()) {
    speaks = !session_.id.empty();  // whoever has opened the session goes on with it
  }
  // A client that asks can change its generation, and then gets all that the server offers.
  if (speaks || message_.method() == kDiscover) {
    Relay(out);
  } else {
    Serve(out);
  }
}

void Exchange::Relay(Outbox& out) {
  server_ = named_;
  const std::string& method = message_.method();
  if (is_call()) {
    tool_ = message_.name();
    CallTool(out);
  } else if (ConcernsOnlyTools(method) || AccessNow(*server_) == Access::kAll) {
    counted_ = !ConcernsOnlyTools(method) && ListOf(method).empty();
    Guard(out);
  } else if (const std::string_view list = ListOf(method); !list.empty()) {
    const std::string_view rest = modern_ ? R"(,"resultType":"complete","ttlMs":0,"cacheScope":"private"})" : "}";
    Respond(200, ResultText(message_.id(), context().arena->Join({"{\"", list, "\":[]", rest})),
            model::Outcome::kSuccess, out);
  } else {
    RejectMessage(modern_ ? 404 : 200, ErrorCode::kMethodNotFound,
                  "Method not found. This API key may use only some tools of this server.", out);
  }
}

// `server_` and `tool_` are set; the server may be null.
void Exchange::CallTool(Outbox& out) {
  counted_ = true;
  usage().model = server_ == nullptr ? message_.name() : tool_;
  usage().provider = server_ == nullptr ? "" : server_->address.name;
  const Caller caller{admission().key(), PathOf(admission().key())};
  bool allowed = server_ != nullptr && !tool_.empty() && IsGranted(caller, *server_, tool_);
  // A guardrail may change an argument that a header repeats, and only the definition says which one that is.
  const bool has_params = !headers_.params.empty() && context().steps != nullptr;
  std::string_view sha256;
  if (allowed && (bridged_ || server_->pinned || has_params)) {
    if (!FindListing(out)) {
      return;
    }
    const Tool* const tool = listing_ == nullptr ? nullptr : listing_->Find(tool_);
    sha256 = tool == nullptr ? std::string_view() : tool->sha256;
    allowed = tool != nullptr || !bridged_;
  }
  if (allowed && MayUseNow(*server_, tool_, sha256)) {
    Guard(out);
    return;
  }
  usage().NoteError("Unknown tool, or this API key may not use it.");
  Respond(200, ErrorText(message_.id(), ErrorCode::kInvalidParams, "Unknown tool: " + message_.name().substr(0, 200)),
          model::Outcome::kRejected, out);
  usage().status = 403;
}

// Sets `listing_` for a call. False: the request waits, or has failed.
bool Exchange::FindListing(Outbox& out) {
  const Directory::Entry& entry = directory_.Of(*server_);
  const bool known = entry.listing != nullptr && entry.listing->Find(tool_) != nullptr;
  if (!AwaitLists({&server_, 1}, known && !server_->pinned ? Need::kGeneration : Need::kTool)) {
    return false;
  }
  listing_ = entry.listing;
  const bool current = entry.problem.empty() && !entry.running;
  if (server_->pinned ? !current : bridged_ && !known && !current) {
    Fail(entry.problem.empty() ? "did not list its tools in time" : entry.problem, model::Outcome::kConnectError, out);
    return false;
  }
  return true;
}

// False: the request waits, and Route runs again.
bool Exchange::AwaitLists(std::span<const ServerPtr> servers, Need need) {
  if (need < need_) {
    return true;
  }
  const bool first = std::exchange(need_, need) != need;
  need_since_ = first ? context().now : need_since_;
  Instant until = context().now;
  for (const ServerPtr& server : servers) {
    if (first) {
      directory_.Refresh(server, need == Need::kGeneration ? Directory::Age::kRecent : Directory::Age::kFresh);
    }
    if (const Directory::Entry& entry = directory_.Of(*server); entry.running) {
      until = std::max(until, need_since_ + PatienceFor(entry, need == Need::kTool, need == Need::kList));
    }
  }
  if (until <= context().now) {
    return true;
  }
  Await(Phase::kAwaitList, until - context().now);
  directory_.Await(*this);
  return false;
}

namespace {

// The caller and the server in the loop's present policy.
struct Present {
  const model::AuthKey* key = nullptr;
  const Server* server = nullptr;  // null: one of the two is gone
};

Present PresentOf(const model::Snapshot& snapshot, const model::SecretHash& key, const Server& server) {
  const model::KeySecret* const secret = snapshot.FindKey(key);
  if (secret == nullptr || snapshot.catalog->mcp == nullptr) {
    return {};
  }
  const Server* const now = snapshot.catalog->mcp->Find(server.name);
  return {secret->key.get(), now != nullptr && now->url == server.url ? now : nullptr};
}

}  // namespace

std::string_view Exchange::PathOf(const model::AuthKey& key) const {
  const std::string_view person = admission().PersonOf(record()).path;
  return !person.empty() && key.user_path == admission().key().user_path ? person : key.user_path;
}

Access Exchange::AccessNow(const Server& server) const {
  const Present now = PresentOf(*context().snapshot, admission().key_hash(), server);
  return now.server == nullptr ? Access::kNone : AccessTo({*now.key, PathOf(*now.key)}, *now.server);
}

bool Exchange::MayUseNow(const Server& server, std::string_view tool, std::string_view sha256) const {
  const Present now = PresentOf(*context().snapshot, admission().key_hash(), server);
  return now.server != nullptr && MayUse({*now.key, PathOf(*now.key)}, *now.server, tool, sha256);
}

}  // namespace aurora::mcp
