#include "dataplane/http/headers/origin.h"

#include <algorithm>

namespace aurora::heads {
namespace {

std::string_view WithoutPadding(std::string_view value) {
  constexpr std::string_view kPadding = " \t\"";
  value.remove_prefix(std::min(value.find_first_not_of(kPadding), value.size()));
  return value.substr(0, value.find_last_not_of(kPadding) + 1);
}

// Each proxy appends its value, so the first one is what the client has used.
std::string_view FirstValueOf(const http::Head& head, std::string_view name) {
  const std::string_view list = head.Value(name);
  return WithoutPadding(list.substr(0, list.find(',')));
}

// Returns the value of `header`, or else that of a parameter of Forwarded.
std::string_view ForwardedValue(const http::Head& head, std::string_view header, std::string_view parameter) {
  std::string_view value = FirstValueOf(head, header);
  for (std::string_view rest = FirstValueOf(head, "forwarded"); value.empty() && !rest.empty();) {
    const std::string_view pair = rest.substr(0, rest.find(';'));
    rest.remove_prefix(std::min(pair.size() + 1, rest.size()));
    if (const std::string_view plain = WithoutPadding(pair); http::StartsWithIgnoreCase(plain, parameter)) {
      value = WithoutPadding(plain.substr(parameter.size()));
    }
  }
  return value;
}

}  // namespace

std::string OriginOf(const http::Head& head, bool tls) {
  const std::string_view scheme = ForwardedValue(head, "x-forwarded-proto", "proto=");
  const bool secure = scheme.empty() ? tls : http::EqualsIgnoreCase(scheme, "https");
  std::string origin = secure ? "https://" : "http://";

  const std::string_view forwarded = ForwardedValue(head, "x-forwarded-host", "host=");
  const std::string_view host = forwarded.empty() ? head.Value(http::HeaderId::kHost) : forwarded;
  origin += host;

  const bool has_port = host.find(':') != std::string_view::npos && !host.ends_with(']');
  const std::string_view port = FirstValueOf(head, "x-forwarded-port");
  if (!has_port && !port.empty() && port != "80" && port != "443") {
    origin.append(":").append(port);
  }

  if (const std::string_view prefix = FirstValueOf(head, "x-forwarded-prefix"); prefix.starts_with('/')) {
    origin += prefix.substr(0, prefix.find_last_not_of('/') + 1);
  }
  return origin;
}

}  // namespace aurora::heads
