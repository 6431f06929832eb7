// SavedHead: a request's head, kept so that it can be forwarded or parsed again: method, target and headers as
// received. Left out are the headers of a single connection (RFC 9110 7.6.1), those about framing, and the request id.
// Thread: pure. Memory: one string, whose capacity is reused for later requests.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "shared/http/message.h"

namespace aurora::forward {

// Says why a request was forwarded. Like all of Aurora's headers, it reaches no provider.
inline constexpr std::string_view kDetourHeader = "x-aurora-detour";
// The first node cannot serve the request, so the peer counts it as rescued.
inline constexpr std::string_view kDetourRescue = "1";
// The policy of the first node is outdated. A peer whose policy is outdated too returns the request unexecuted.
inline constexpr std::string_view kDetourOffload = "offload";

// Returns the value of kDetourHeader, or "".
std::string_view DetourReason(const http::Head& head);
// Returns the client's address that another node has sent with AppendForPeer, or "".
std::string_view ForwardedClient(const http::Head& head);

class SavedHead {
 public:
  void Save(const http::Head& head);
  // The whole body has arrived and has this size. `inflated`: it was decompressed.
  void SetBody(uint64_t size, bool inflated);
  // The other node records this address as that of the client.
  void SetClient(std::string address) { client_ = std::move(address); }

  // Appends the head for another node, with its final blank line. `detour` is the value of kDetourHeader, if any.
  void AppendForPeer(std::string& out, std::string_view request_id, std::string_view detour = "") const;
  // Appends the head for our own decoder, with the client's version and Connection header.
  void AppendAsReceived(std::string& out, std::string_view request_id) const;

  http::Method method() const { return method_; }
  std::string_view target() const;
  http::Head::Body body() const { return body_; }
  uint64_t content_length() const { return content_length_; }
  bool old_client() const { return old_client_; }  // the client uses HTTP/1.0
  bool keep_alive() const { return keep_alive_; }
  bool websocket() const { return websocket_; }  // it is a handshake, and keeps the headers that say so
  bool expect_continue() const { return expect_continue_; }
  bool names_version() const { return names_version_; }  // it has the header anthropic-version
  // Returns true if this request, on an MCP route, opens a stream of notifications.
  bool ListensToMcp() const;

 private:
  void AppendTail(std::string& out, std::string_view request_id, std::string_view client) const;

  std::string client_;
  std::string text_;     // request line and header lines
  size_t line_end_ = 0;  // length of the request line without CRLF
  size_t encoding_at_ = 0;
  size_t encoding_size_ = 0;  // length of the Content-Encoding line; 0 = none
  uint64_t content_length_ = 0;
  http::Method method_ = http::Method::kOther;
  http::Head::Body body_ = http::Head::Body::kNone;
  bool old_client_ = false;
  bool keep_alive_ = true;
  bool expect_continue_ = false;
  bool websocket_ = false;
  bool names_version_ = false;
};

}  // namespace aurora::forward
