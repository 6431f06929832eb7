#include "dataplane/mcp/gateway/protocol/headers.h"

#include <algorithm>

#include "shared/crypto/encoding.h"
#include "shared/http/encoder.h"

namespace aurora::mcp {
namespace {

constexpr std::string_view kEncodedBegin = "=?base64?";
constexpr std::string_view kEncodedEnd = "?=";

bool IsEncoded(std::string_view value) {
  return value.size() >= kEncodedBegin.size() + kEncodedEnd.size() && value.starts_with(kEncodedBegin) &&
         value.ends_with(kEncodedEnd);
}

std::optional<std::string> DecodeHeaderValue(std::string_view value) {
  if (!IsEncoded(value)) {
    return std::string(value);
  }
  value.remove_suffix(kEncodedEnd.size());
  return crypto::Base64Decode(value.substr(kEncodedBegin.size()));
}

void AppendIfSet(std::string& out, std::string_view name, std::string_view value) {
  if (!value.empty()) {
    http::AppendHeader(out, name, value);
  }
}

}  // namespace

void ClientHeaders::Read(const http::Head& head) {
  for (const http::Header& header : head.all()) {
    const auto is = [&header](std::string_view wanted) { return http::EqualsIgnoreCase(header.name, wanted); };
    if (header.id == http::HeaderId::kAccept) {
      accept.append(accept.empty() ? "" : ", ").append(header.value);
    } else if (header.id == http::HeaderId::kTraceparent || header.id == http::HeaderId::kTracestate) {
      http::AppendHeader(trace, header.name, header.value);
    } else if (header.id != http::HeaderId::kOther) {
      continue;
    } else if (is("MCP-Protocol-Version")) {
      repeated = repeated || !version.empty();
      version = header.value;
    } else if (is(kSessionHeader)) {
      repeated = repeated || !session.empty();
      session = header.value;
    } else if (is("Mcp-Method")) {
      repeated = repeated || method.has_value();
      method = header.value;
    } else if (is("Mcp-Name")) {
      repeated = repeated || name.has_value();
      name = header.value;
    } else if (is("Last-Event-ID")) {
      last_event = header.value;
    } else if (http::StartsWithIgnoreCase(header.name, "Mcp-Param-")) {
      http::AppendHeader(params, header.name, header.value);
    }
  }
}

std::string_view ClientHeaders::Mismatch(const Message& message, bool required) const {
  const Json in_body = message.Meta(kMetaVersion);
  if (required && in_body.text() != version) {
    return "MCP-Protocol-Version";
  }
  if (method.has_value() ? *method != message.method() : required) {
    return "Mcp-Method";
  }
  // Extensions repeat other parameters in it, which this node does not decide by.
  const bool named = !message.name().empty();
  return named && (name.has_value() ? DecodeHeaderValue(*name) != message.name() : required) ? "Mcp-Name" : "";
}

void AppendServerHead(const Server& server, const ServerHeaders& headers, size_t body_bytes, std::string& out) {
  const model::Provider& address = server.address;
  out.append(http::MethodName(headers.http_method)).append(" ").append(address.base_path).append(" HTTP/1.1\r\n");
  out += address.constant_lines;
  if (!address.credentials.empty()) {
    out += address.credentials.front().header_lines;
  }
  http::AppendHeader(out, "Accept", headers.accept.empty() ? "application/json, text/event-stream" : headers.accept);
  AppendIfSet(out, "MCP-Protocol-Version", headers.version);
  AppendIfSet(out, kSessionHeader, headers.session);
  AppendIfSet(out, "Mcp-Method", headers.method);
  AppendIfSet(out, "Mcp-Name", headers.name);
  out += headers.lines;
  if (headers.http_method == http::Method::kPost) {
    out += "Content-Type: application/json\r\n";
    http::AppendHeader(out, "Content-Length", uint64_t{body_bytes});
  }
  out += "\r\n";
}

std::string ServerRequest(const Server& server, const ServerHeaders& headers, std::string_view body) {
  std::string out;
  AppendServerHead(server, headers, body.size(), out);
  return out.append(body);
}

bool IsHeaderName(std::string_view text) {
  constexpr std::string_view kDelimiters = "\"(),/:;<=>?@[\\]{}";
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return c > ' ' && c <= '~' && kDelimiters.find(c) == std::string_view::npos;
  });
}

std::string EncodeHeaderValue(std::string_view text) {
  const bool plain = std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; }) && !text.starts_with(' ') &&
                     !text.ends_with(' ') && !IsEncoded(text);
  return plain ? std::string(text) : std::string(kEncodedBegin).append(crypto::Base64Encode(text)).append(kEncodedEnd);
}

}  // namespace aurora::mcp
