// Message: one JSON-RPC message of the Model Context Protocol, and the responses that this node writes.
// Source: https://modelcontextprotocol.io/specification, revisions 2025-03-26 to 2026-07-28. Up to 2025-11-25 a client
// opens a session ("legacy"); since then each request names its version ("modern").
// Thread: pure. Bounds: kMessageBytesMax. Lifetime: the values are views of the parsed text.
// Always: a message that is accepted has the same method, name and arguments for every JSON parser, also for one that
// ignores the case of names or takes the last of two members.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "dataplane/base/json/json.h"

namespace aurora::mcp {

using dialect::Json;

inline constexpr size_t kMessageBytesMax = size_t{8} << 20;

inline constexpr std::string_view kModernVersion = "2026-07-28";
inline constexpr std::array<std::string_view, 4> kLegacyVersions = {"2025-11-25", "2025-06-18", "2025-03-26",
                                                                    "2024-11-05"};
bool IsLegacyVersion(std::string_view version);

// Members of `_meta`.
inline constexpr std::string_view kMetaPrefix = "io.modelcontextprotocol/";
inline constexpr std::string_view kMetaVersion = "io.modelcontextprotocol/protocolVersion";
inline constexpr std::string_view kMetaCapabilities = "io.modelcontextprotocol/clientCapabilities";
inline constexpr std::string_view kMetaSubscription = "io.modelcontextprotocol/subscriptionId";
// How this node names itself, as a client and as a server.
inline constexpr std::string_view kOwnInfo = R"({"name":"aurora","version":"1"})";

inline constexpr std::string_view kCallTool = "tools/call";
inline constexpr std::string_view kListTools = "tools/list";
inline constexpr std::string_view kInitialize = "initialize";
inline constexpr std::string_view kDiscover = "server/discover";
inline constexpr std::string_view kListen = "subscriptions/listen";
inline constexpr std::string_view kCancelled = "notifications/cancelled";

enum class ErrorCode : int {
  kParse = -32700,
  kInvalidRequest = -32600,
  kMethodNotFound = -32601,
  kInvalidParams = -32602,
  kGateway = -32000,  // this node's own errors; `data.code` has their name
  kHeaderMismatch = -32020,
  kUnsupportedVersion = -32022,
};

class Message {
 public:
  struct Problem {
    ErrorCode code = ErrorCode::kInvalidRequest;
    std::string_view text;  // a constant; "": there is none
  };
  Problem Parse(std::string_view text);

  Json root() const { return tree_.root(); }
  // As JSON; "null" if there is none.
  std::string_view id() const { return id_; }
  bool is_request() const { return !method_.empty() && id_ != "null"; }
  bool is_response() const { return method_.empty(); }
  bool is_error() const { return payload_.name() == "error"; }
  // "": a response.
  const std::string& method() const { return method_; }
  // `params`, `result` or `error`: an object, or null.
  Json payload() const { return payload_; }
  // What Mcp-Name repeats: the tool, the prompt or the resource.
  const std::string& name() const { return name_; }
  // A member of the payload's `_meta`.
  Json Meta(std::string_view name) const;

 private:
  dialect::JsonTree tree_;
  Json payload_;
  std::string_view id_ = "null";
  std::string method_;
  std::string name_;
};

// The text of a JSON string; "" for other values.
std::string TextOf(Json value);
// A member's name, without its escapes.
std::string NameOf(Json member);

// `id`, `result`, `params` and `data` are JSON. `id` "": a notification.
std::string RequestText(std::string_view id, std::string_view method, std::string_view params);
std::string ResultText(std::string_view id, std::string_view result);
std::string ErrorText(std::string_view id, ErrorCode code, std::string_view message, std::string_view data = {});
// The result of a tool that has failed, which the model can read.
std::string ToolErrorText(std::string_view id, std::string_view message, bool modern);
// `message` with `json` in the place of one of its values.
std::string WithValue(const Message& message, Json value, std::string_view json);
inline std::string WithPayload(const Message& message, std::string_view payload) {
  return WithValue(message, message.payload(), payload);
}

}  // namespace aurora::mcp
