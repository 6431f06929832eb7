#include "dataplane/websocket/codec/handshake.h"

#include "shared/crypto/encoding.h"
#include "shared/crypto/sha1.h"
#include "shared/http/encoder.h"

namespace aurora::websocket {

std::string_view CheckHandshake(const http::Head& request) {
  constexpr size_t kKeyBytes = 16;
  const bool has_body = request.body == http::Head::Body::kChunked || request.content_length > 0;
  if (request.method != http::Method::kGet || request.minor_version == 0 || has_body) {
    return "A WebSocket handshake is a GET of HTTP/1.1 without a body.";
  }
  if (request.Value("sec-websocket-version") != "13") {
    return "Sec-WebSocket-Version must be 13.";
  }
  const bool has_key = crypto::Base64Decode(request.Value("sec-websocket-key")).value_or("").size() == kKeyBytes;
  return has_key ? "" : "Sec-WebSocket-Key must be 16 bytes in base64.";
}

std::string AcceptValue(std::string_view key) {
  return crypto::Base64Encode(crypto::Sha1Of(std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"));
}

std::string AcceptLines(const http::Head& request) {
  std::string lines = "HTTP/1.1 101 Switching Protocols\r\n" + std::string(kUpgradeLines);
  http::AppendHeader(lines, "Sec-WebSocket-Accept", AcceptValue(request.Value("sec-websocket-key")));
  return lines;
}

bool IsAccepted(const http::Head& response, std::string_view key) {
  return response.status == 101 && response.Value("sec-websocket-accept") == AcceptValue(key) &&
         response.Find("sec-websocket-extensions") == nullptr;
}

}  // namespace aurora::websocket
