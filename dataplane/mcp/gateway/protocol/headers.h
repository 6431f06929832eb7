// The HTTP headers of the protocol's Streamable HTTP transport. Thread: pure.
// Always: a server gets only the headers that are named here, so no credential of the client reaches it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "dataplane/mcp/gateway/protocol/message.h"
#include "dataplane/routing/mcp/servers.h"
#include "shared/http/message.h"

namespace aurora::mcp {

inline constexpr std::string_view kSessionHeader = "Mcp-Session-Id";

// What is kept of a client's headers.
struct ClientHeaders {
  std::string version;
  std::string session;
  std::optional<std::string> method;
  std::optional<std::string> name;  // as it was sent
  std::string accept;
  std::string last_event;
  std::string params;     // the Mcp-Param lines
  std::string trace;      // the lines of the trace context
  bool repeated = false;  // a header that must be unique is not

  void Read(const http::Head& head);
  // The header that says something else than the body; "": none. `required`: also one that is missing.
  std::string_view Mismatch(const Message& message, bool required) const;
};

// The headers of a request to a server. Empty values are left out.
struct ServerHeaders {
  http::Method http_method = http::Method::kPost;
  std::string_view accept = {};  // default: JSON and events
  std::string_view version = {};
  std::string_view session = {};
  std::string_view method = {};
  std::string_view name = {};
  std::string_view lines = {};
};
// Appends the request line and the headers, with the server's credential.
void AppendServerHead(const Server& server, const ServerHeaders& headers, size_t body_bytes, std::string& out);
// The same with the body.
std::string ServerRequest(const Server& server, const ServerHeaders& headers, std::string_view body);

bool IsHeaderName(std::string_view text);
// As "=?base64?…?=", unless it is printable ASCII.
std::string EncodeHeaderValue(std::string_view text);

}  // namespace aurora::mcp
