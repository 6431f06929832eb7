#include "dataplane/proxy/peer_forward/saved_head.h"

#include <iterator>

#include "dataplane/http/headers/endpoints.h"
#include "shared/http/encoder.h"

namespace aurora::forward {
namespace {

constexpr std::string_view kClientHeader = "x-aurora-client";

bool Kept(const http::Header& header, std::string_view connection) {
  return !http::IsHopByHop(header.id) && header.id != http::HeaderId::kContentLength &&
         header.id != http::HeaderId::kExpect && header.id != http::HeaderId::kXRequestId &&
         (connection.empty() || !http::HasToken(connection, header.name));
}

}  // namespace

std::string_view DetourReason(const http::Head& head) {
  const http::Header* const header = head.Find(kDetourHeader);
  return header == nullptr ? std::string_view() : header->value;
}

// A client may send a header of this name too. But a node drops the client's request id and writes its own after the
// client's headers, so what follows the id was written by a node.
std::string_view ForwardedClient(const http::Head& head) {
  const http::Header* const id = head.Find(http::HeaderId::kXRequestId);
  if (id == nullptr || id == &head.all().back()) {
    return {};
  }
  const http::Header& next = *std::next(id);
  return next.name == kClientHeader ? next.value : std::string_view();
}

void SavedHead::Save(const http::Head& head) {
  text_.clear();
  text_.append(head.method_text).append(" ").append(head.target).append(" HTTP/1.1");
  line_end_ = text_.size();
  text_ += "\r\n";
  encoding_size_ = 0;
  names_version_ = false;
  const std::string_view connection = http::NamedByConnection(head);
  bool host = false;
  for (const http::Header& header : head.all()) {
    if (!Kept(header, connection)) {
      continue;
    }
    host = host || header.id == http::HeaderId::kHost;
    names_version_ = names_version_ || header.id == http::HeaderId::kAnthropicVersion;
    const size_t at = text_.size();
    http::AppendHeader(text_, header.name, header.value);
    if (header.id == http::HeaderId::kContentEncoding) {
      encoding_at_ = at;
      encoding_size_ = text_.size() - at;
    }
  }
  if (!host) {
    text_ += "Host: aurora\r\n";  // HTTP/1.0 requests may lack a Host header, HTTP/1.1 requires one
  }
  websocket_ = heads::WantsWebSocket(head);
  if (websocket_) [[unlikely]] {
    text_ += "Upgrade: websocket\r\nConnection: Upgrade\r\n";
  }
  method_ = head.method;
  body_ = head.body;
  content_length_ = head.content_length;
  old_client_ = head.minor_version == 0;
  keep_alive_ = head.keep_alive;
  expect_continue_ = head.expect_continue;
}

std::string_view SavedHead::target() const {
  const size_t begin = text_.find(' ') + 1;
  return std::string_view(text_).substr(begin, text_.find(' ', begin) - begin);
}

bool SavedHead::ListensToMcp() const {
  const std::string_view text = text_;
  for (size_t at = text.find('\n'); at != std::string_view::npos; at = text.find('\n', at + 1)) {
    if (http::StartsWithIgnoreCase(text.substr(at + 1), "mcp-method: subscriptions/listen\r")) {
      return true;
    }
  }
  return method_ == http::Method::kGet;
}

void SavedHead::SetBody(uint64_t size, bool inflated) {
  if (body_ != http::Head::Body::kNone) {
    body_ = http::Head::Body::kLength;
    content_length_ = size;
  }
  if (inflated && encoding_size_ > 0) {
    text_.erase(encoding_at_, encoding_size_);
    encoding_size_ = 0;
  }
}

void SavedHead::AppendTail(std::string& out, std::string_view request_id, std::string_view client) const {
  http::AppendHeader(out, "X-Request-ID", request_id);
  if (!client.empty()) {
    http::AppendHeader(out, kClientHeader, client);
  }
  if (body_ == http::Head::Body::kChunked) {
    out += "Transfer-Encoding: chunked\r\n";
  } else if (body_ == http::Head::Body::kLength) {
    http::AppendHeader(out, "Content-Length", content_length_);
  }
  out += "\r\n";
}

void SavedHead::AppendForPeer(std::string& out, std::string_view request_id, std::string_view detour) const {
  out += text_;
  if (!detour.empty()) {
    http::AppendHeader(out, kDetourHeader, detour);
  }
  AppendTail(out, request_id, client_);
}

void SavedHead::AppendAsReceived(std::string& out, std::string_view request_id) const {
  const size_t at = out.size();
  out += text_;
  if (old_client_) {
    out[at + line_end_ - 1] = '0';
  }
  out += keep_alive_ ? (old_client_ ? "Connection: keep-alive\r\n" : "") : "Connection: close\r\n";
  AppendTail(out, request_id, /*client=*/"");
}

}  // namespace aurora::forward
