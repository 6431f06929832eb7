#include "shared/httpclient/proxy_rules.h"

#include <algorithm>
#include <cctype>

#include "shared/base/status.h"
#include "shared/crypto/encoding.h"
#include "shared/http/message.h"
#include "shared/http/url.h"

namespace aurora::httpclient {
namespace {

absl::StatusOr<std::optional<Proxy>> ParseProxy(std::string_view text, std::string_view variable) {
  if (text.empty()) {
    return std::optional<Proxy>();
  }
  std::string_view rest = text;
  if (const size_t scheme = rest.find("://"); scheme != std::string_view::npos) {
    if (!http::EqualsIgnoreCase(rest.substr(0, scheme), "http")) {
      return InvalidArgument(std::string(variable) + ": only http:// proxies are supported");
    }
    rest.remove_prefix(scheme + 3);
  }
  Proxy proxy;
  if (const size_t at = rest.rfind('@'); at != std::string_view::npos) {
    proxy.authorization_line = "Proxy-Authorization: Basic " + crypto::Base64Encode(rest.substr(0, at)) + "\r\n";
    rest.remove_prefix(at + 1);
  }
  auto url = http::ParseBaseUrl("http://" + std::string(rest));
  if (!url.ok()) {
    return InvalidArgument(std::string(variable) + " must be http://[user:password@]host:port");
  }
  proxy.host = url->host;
  proxy.port = url->port;
  return std::optional<Proxy>(std::move(proxy));
}

}  // namespace

absl::StatusOr<ProxyRules> ProxyRules::Create(const config::OutboundProxy& settings) {
  ProxyRules result;
  AURORA_ASSIGN_OR_RETURN(result.https_, ParseProxy(settings.https_proxy, "HTTPS_PROXY"));
  AURORA_ASSIGN_OR_RETURN(result.http_, ParseProxy(settings.http_proxy, "HTTP_PROXY"));
  std::string item;
  for (const char c : settings.no_proxy + ",") {
    if (c != ',' && c != ' ') {
      item += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    } else if (!item.empty()) {
      result.exclusions_.push_back(item.front() == '.' ? item.substr(1) : item);
      item.clear();
    }
  }
  return result;
}

bool ProxyRules::Excluded(std::string_view host, uint16_t port) const {
  const std::string with_port = std::string(host) + ":" + std::to_string(port);
  return std::any_of(exclusions_.begin(), exclusions_.end(), [&](const std::string& entry) {
    if (entry == "*" || http::EqualsIgnoreCase(entry, host) || http::EqualsIgnoreCase(entry, with_port)) {
      return true;
    }
    return host.size() > entry.size() && host[host.size() - entry.size() - 1] == '.' &&
           http::EqualsIgnoreCase(host.substr(host.size() - entry.size()), entry);
  });
}

// Loopback addresses are always reached directly, because a proxy on another machine could not reach them.
const Proxy* ProxyRules::For(std::string_view host, uint16_t port, bool tls) const {
  const std::optional<Proxy>& proxy = tls ? https_ : http_;
  if (!proxy.has_value() || config::IsLoopbackHost(host) || Excluded(host, port)) {
    return nullptr;
  }
  return &*proxy;
}

}  // namespace aurora::httpclient
