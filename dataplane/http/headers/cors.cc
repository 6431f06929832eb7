#include "dataplane/http/headers/cors.h"

#include <cstring>

namespace aurora::heads {
namespace {

constexpr std::string_view kOrigin = "origin";
constexpr std::string_view kAskedHeaders = "access-control-request-headers";

// The limits have names of their own, because a header cannot name them all with a wildcard.
constexpr std::string_view kExposed =
    "Access-Control-Expose-Headers: x-request-id, retry-after, retry-after-ms, x-ratelimit-limit-requests, "
    "x-goog-upload-url, x-goog-upload-status, "
    "x-ratelimit-limit-tokens, x-ratelimit-remaining-requests, x-ratelimit-remaining-tokens, "
    "x-ratelimit-reset-requests, x-ratelimit-reset-tokens, x-aurora-target, x-aurora-attempts, x-aurora-cost-usd, "
    "mcp-session-id, www-authenticate\r\n";
constexpr std::string_view kPreflight =
    "Access-Control-Allow-Methods: GET, HEAD, POST, PUT, PATCH, DELETE\r\nAccess-Control-Max-Age: 7200\r\n"
    "Access-Control-Allow-Headers: ";

}  // namespace

Cors::Cors(const std::vector<std::string>& origins) {
  for (const std::string& origin : origins) {
    std::string lines = "Access-Control-Allow-Origin: " + origin;
    // The answer depends on the origin, so that a cache must not give it to another page.
    lines += origin == "*" ? "\r\n" : "\r\nVary: Origin\r\n";
    lines += kExposed;
    allowed_.push_back({origin, std::move(lines)});
  }
}

std::string_view Cors::LinesFor(const http::Head& request) const {
  const std::string_view origin = request.Value(kOrigin);
  for (const Allowed& allowed : allowed_) {
    if (!origin.empty() && (allowed.origin == "*" || allowed.origin == origin)) {
      return allowed.lines;
    }
  }
  return "";
}

bool Cors::IsPreflight(const http::Head& request) {
  return request.method == http::Method::kOptions && !request.Value(kOrigin).empty() &&
         !request.Value("access-control-request-method").empty();
}

// The page may send every header that it asks for, because the SDKs send many of their own. "*" would not include
// Authorization.
std::string_view Cors::PreflightLines(const http::Head& request, std::string_view lines, memory::Arena& arena) {
  if (lines.empty()) {
    return "";
  }
  const std::string_view asked = request.Value(kAskedHeaders);
  const std::string_view headers = asked.empty() ? std::string_view("authorization, content-type") : asked;
  char* const text = arena.Allocate(kPreflight.size() + headers.size() + 2);
  char* at = text;
  for (const std::string_view part : {kPreflight, headers, std::string_view("\r\n")}) {
    std::memcpy(at, part.data(), part.size());
    at += part.size();
  }
  return {text, static_cast<size_t>(at - text)};
}

}  // namespace aurora::heads
