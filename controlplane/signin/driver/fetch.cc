#include "controlplane/signin/driver/fetch.h"

#include <cstring>
#include <memory>

#include <netdb.h>

#include "shared/base/status.h"
#include "shared/http/url.h"
#include "shared/httpclient/proxy_rules.h"
#include "shared/uv/address.h"

namespace aurora::signin {
namespace {

constexpr size_t kReplyBytesMax = size_t{256} * 1024;

std::string RequestText(const HttpCall& call, const http::Url& at) {
  const std::string_view address = http::PathOf(call.url);
  std::string text = (call.body.empty() ? "GET " : "POST ") + at.path +
                     (at.path.empty() || address.ends_with('/') ? "/" : "") + call.url.substr(address.size()) +
                     " HTTP/1.1\r\nHost: " + at.authority +
                     "\r\nUser-Agent: aurora\r\nAccept: application/json\r\nConnection: close\r\n";
  if (!call.authorization.empty()) {
    text += "Authorization: " + call.authorization + "\r\n";
  }
  if (!call.body.empty()) {
    text.append("Content-Type: application/").append(call.body.starts_with('{') ? "json" : "x-www-form-urlencoded");
    text += "\r\nContent-Length: " + std::to_string(call.body.size()) + "\r\n";
  }
  return text + "\r\n" + call.body;
}

// The rules of file URLs. A connection checks the address that it uses, but cannot do so through a proxy.
absl::Status CheckAddresses(const HttpCall& call, const std::string& host) {
  if (!call.public_only && call.lane != Lane::kClientDocument) {
    return absl::OkStatus();
  }
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, nullptr, &found) != 0) {
    return Unavailable(host + " cannot be resolved");
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> owner(found, freeaddrinfo);
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    sockaddr_storage address{};
    std::memcpy(&address, each->ai_addr, each->ai_addrlen);
    if (call.public_only ? !uv::IsPublic(address) : uv::MayServeMetadata(address)) {
      return PermissionDenied(host + " has no public address");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<httpclient::Answer> SendCall(const HttpCall& call, const config::OutboundProxy& proxies,
                                            const std::atomic<bool>& cancel) {
  AURORA_ASSIGN_OR_RETURN(const http::Url at, http::ParseBaseUrl(http::PathOf(call.url)));
  AURORA_ASSIGN_OR_RETURN(const httpclient::ProxyRules rules, httpclient::ProxyRules::Create(proxies));
  AURORA_RETURN_IF_ERROR(CheckAddresses(call, at.host));
  const httpclient::Server server{at.host,     at.port, at.tls, call.public_only, "its address is not public",
                                  call.ca_file};
  // Plain HTTP is only for loopback.
  const httpclient::Connection::Options options{Duration::Seconds(3), Duration::Seconds(3),
                                                at.tls ? rules.For(at.host, at.port, true) : nullptr, &cancel};
  AURORA_ASSIGN_OR_RETURN(const std::unique_ptr<httpclient::Connection> connection,
                          httpclient::Connection::Open(server, options));
  const bool rotates = call.lane == Lane::kRefresh && !call.body.empty();
  return connection->Send(RequestText(call, at), kReplyBytesMax, Duration::Seconds(rotates ? 60 : 10), true);
}

}  // namespace

HttpReply FetchNow(const HttpCall& call, const config::OutboundProxy& proxies, const std::atomic<bool>& cancel) {
  const absl::StatusOr<httpclient::Answer> answer = SendCall(call, proxies, cancel);
  return answer.ok() ? HttpReply{answer->status, answer->body} : HttpReply{0, std::string(answer.status().message())};
}

}  // namespace aurora::signin
