#include "dataplane/http/headers/forwarded.h"

#include <algorithm>

#include "dataplane/http/operations/headers.h"
#include "shared/http/query.h"
#include "shared/http/url.h"

namespace aurora::heads {
namespace {

// Copies `query` without the parameters for which `drop` is true.
template <class Drop>
std::string_view Without(std::string_view query, memory::Arena& arena, Drop drop) {
  char* text = arena.Allocate(query.size());
  char* end = text;
  while (!query.empty()) {
    const http::QueryParameter parameter = http::TakeParameter(query);
    if (!drop(parameter.name)) {
      end = end == text ? end : std::copy_n("&", 1, end);
      end = std::copy(parameter.text.begin(), parameter.text.end(), end);
    }
  }
  return {text, static_cast<size_t>(end - text)};
}

// `next` is the following word of the header's name.
bool IsWordForPerson(std::string_view word, std::string_view next) {
  constexpr std::string_view kWords[] = {"claim", "claims",    "consumer", "email",   "enduser",   "groups",
                                         "jwt",   "mail",      "oidc",     "upn",     "principal", "userid",
                                         "login", "useremail", "userinfo", "username"};
  using http::EqualsIgnoreCase;
  if (EqualsIgnoreCase(word, "user")) {
    return !EqualsIgnoreCase(next, "agent");
  }
  if (EqualsIgnoreCase(next, "token")) {
    return EqualsIgnoreCase(word, "id") || EqualsIgnoreCase(word, "access") || EqualsIgnoreCase(word, "refresh");
  }
  return std::ranges::any_of(kWords, [word](std::string_view one) { return EqualsIgnoreCase(word, one); });
}

// Chat interfaces and authenticating proxies name their user in headers that have such a word, or that begin like
// these.
[[gnu::noinline]] bool NamesPerson(std::string_view name) {
  constexpr std::string_view kBeginnings[] = {"cf-access-",
                                              "remote-name",
                                              "x-auth-",
                                              "x-authentik-",
                                              "x-goog-authenticated-",
                                              "x-goog-iap-",
                                              "x-litellm-customer-id",
                                              "x-ms-token-",
                                              "x-openwebui-",
                                              "x-pomerium-",
                                              "x-remote-name",
                                              "x-vouch-",
                                              "x-webauth-"};
  const auto begins = [name](std::string_view start) { return http::StartsWithIgnoreCase(name, start); };
  if (std::ranges::any_of(kBeginnings, begins)) {
    return true;
  }

  std::string_view previous;
  while (!name.empty()) {
    const auto* const end = std::ranges::find_if(name, [](char c) { return c == '-' || c == '_'; });
    const std::string_view word(name.begin(), end);
    if (IsWordForPerson(previous, word)) {
      return true;
    }
    previous = word;
    name.remove_prefix(std::min(word.size() + 1, name.size()));
  }
  return IsWordForPerson(previous, "");
}

// For a request header without an id. One letter rules out most names, and the vendors' own ones.
bool StaysHere(std::string_view name) {
  using http::EqualsIgnoreCase;
  using http::StartsWithIgnoreCase;
  switch (name.size() < 3 ? 0 : name[(name[0] | 0x20) == 'x' ? 2 : 0] | 0x20) {
    case 'a':  // the second is of the caller's own signature
      return StartsWithIgnoreCase(name, "x-aurora-") || StartsWithIgnoreCase(name, "x-amz-") ||
             operations::SelectsAccount(name) ||
             (name.size() > 8 && !StartsWithIgnoreCase(name, "anth") && NamesPerson(name));
    case 'c':
    case 'g':
    case 'h':
      return operations::SelectsAccount(name) || NamesPerson(name);
    case 'f':
      return StartsWithIgnoreCase(name, "x-forwarded-") || EqualsIgnoreCase(name, "from") || NamesPerson(name);
    case 'l':
      return EqualsIgnoreCase(name, "x-litellm-api-key") || NamesPerson(name);
    case 'o':
      return EqualsIgnoreCase(name, "origin") || operations::SelectsAccount(name) || NamesPerson(name);
    case 'r':
      return EqualsIgnoreCase(name, "referer") || EqualsIgnoreCase(name, "x-real-ip") || NamesPerson(name);
    case 's':
      // The SDKs send many "x-stainless-" headers with each request.
      if (name.starts_with("X-Stainless-") || name.starts_with("x-stainless-")) {
        return false;
      }
      return StartsWithIgnoreCase(name, "sec-") || NamesPerson(name);
    default:
      return NamesPerson(name);
  }
}

}  // namespace

// What stays here belongs to the hop (`named`: those that Connection names), to the body's framing, to the caller
// (credentials, cookies, addresses, names, the browser's origin) or to this gateway. Those that select a project go
// only with the caller's own credential (AccountLines).
bool ToProvider(const http::Header& header, std::string_view named) {
  switch (header.id) {
    case http::HeaderId::kUserAgent:
    case http::HeaderId::kAccept:
    case http::HeaderId::kContentType:
      return true;
    case http::HeaderId::kHost:
    case http::HeaderId::kContentLength:
    case http::HeaderId::kContentEncoding:
    case http::HeaderId::kExpect:
    case http::HeaderId::kAcceptEncoding:
    case http::HeaderId::kAuthorization:
    case http::HeaderId::kXApiKey:
    case http::HeaderId::kApiKey:
    case http::HeaderId::kXGoogApiKey:
    case http::HeaderId::kCookie:
    case http::HeaderId::kXRequestId:
    case http::HeaderId::kForwarded:
    case http::HeaderId::kXForwardedFor:
    case http::HeaderId::kXForwardedProto:
    case http::HeaderId::kVia:
      return false;
    case http::HeaderId::kOther:
      if (StaysHere(header.name)) {
        return false;
      }
      break;
    default:
      if (http::IsHopByHop(header.id)) {
        return false;
      }
  }
  return named.empty() || !http::HasToken(named, header.name);
}

// Whether the client may see this header of a provider. Left out are headers that speak for the provider's own origin
// (cookies, HSTS, alternative services, which web pages may call it), and the provider's request id, because the client
// gets ours.
bool ToClient(const http::Header& header) {
  switch (header.id) {
    case http::HeaderId::kSetCookie:
    case http::HeaderId::kXRequestId:
    case http::HeaderId::kServer:
    case http::HeaderId::kVia:
      return false;
    case http::HeaderId::kOther:
      switch (header.name.empty() ? '\0' : static_cast<char>(header.name.front() | 0x20)) {
        case 'a':
          return !http::EqualsIgnoreCase(header.name, "alt-svc") &&
                 !http::StartsWithIgnoreCase(header.name, "access-control-");
        case 'n':
          return !http::EqualsIgnoreCase(header.name, "nel");
        case 'r':
          return !http::EqualsIgnoreCase(header.name, "report-to") &&
                 !http::EqualsIgnoreCase(header.name, "request-id");
        case 's':
          return !http::EqualsIgnoreCase(header.name, "strict-transport-security");
        case 'x':  // Other Aurora nodes trust the first kind, and nginx obeys the second.
          return !http::StartsWithIgnoreCase(header.name, "x-aurora-") && !IsForReverseProxy(header);
        default:
          return true;
      }
    default:
      return true;
  }
}

bool IsForReverseProxy(const http::Header& header) {
  return http::StartsWithIgnoreCase(header.name, "x-accel-");
}

bool ToClientUnpacked(const http::Header& header) {
  const auto is = [&header](std::string_view name) { return http::EqualsIgnoreCase(header.name, name); };
  const bool is_checksum = is("content-md5") || is("content-digest") || is("repr-digest") || is("x-goog-hash");
  return header.id != http::HeaderId::kContentEncoding && !is_checksum && ToClient(header);
}

// The limits that count for the caller are this node's, not those of the provider's account.
bool ToCountedClient(const http::Header& header) {
  return !http::StartsWithIgnoreCase(header.name, "x-ratelimit-") &&
         !http::StartsWithIgnoreCase(header.name, "anthropic-ratelimit-") && ToClient(header);
}

bool ToCountedClientUnpacked(const http::Header& header) {
  return ToClientUnpacked(header) && ToCountedClient(header);
}

std::string_view QueryToProvider(std::string_view query, bool api_version, memory::Arena& arena) {
  if (query.empty()) {
    return query;
  }
  return Without(query, arena, [api_version](std::string_view name) {
    std::string decoded;
    const std::string_view plain = http::PercentDecode(name, decoded) ? decoded : name;
    const bool selects_project = plain == "$userProject" || plain == "userProject" || plain == "$user_project";
    return name == "key" || selects_project || (api_version && name == "api-version");
  });
}

bool GoesWithOwnCredential(const http::Header& header) {
  return header.id == http::HeaderId::kAuthorization || operations::SelectsAccount(header.name);
}

std::string AccountLines(const http::Head& head) {
  std::string lines;
  for (const http::Header& header : head.all()) {
    if (operations::SelectsAccount(header.name)) {
      lines.append(header.name).append(": ").append(header.value).append("\r\n");
    }
  }
  return lines;
}

std::string WithoutHeaders(std::string_view lines, std::span<const std::string> names) {
  std::string kept;
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, std::min(lines.find('\n'), lines.size()) + 1);
    const std::string_view name = line.substr(0, line.find(':'));
    if (std::ranges::none_of(names, [name](const std::string& one) { return http::EqualsIgnoreCase(one, name); })) {
      kept += line;
    }
    lines.remove_prefix(line.size());
  }
  return kept;
}

}  // namespace aurora::heads
