#include "controlplane/admin/rest/reverse_proxy.h"

#include <optional>
#include <utility>
#include <vector>

#include "shared/crypto/sha256.h"
#include "shared/http/base_path.h"

namespace aurora::admin::rest {
namespace {

constexpr std::string_view kForwardedFor = "x-forwarded-for";
constexpr std::string_view kForwardedPrefix = "x-forwarded-prefix";
constexpr std::string_view kFromLoopback = "x-aurora-from-loopback";

std::vector<std::string_view> ForwardedFor(const httpd::Request& request) {
  std::vector<std::string_view> lines;
  for (const auto& [name, value] : request.headers) {
    if (name == kForwardedFor) {
      lines.emplace_back(value);
    }
  }
  return lines;
}

IpAddress ClientOfRequest(const ProxySettings& settings, const httpd::Request& request) {
  const std::string_view proof = request.Header(config::kRelayProofHeader);
  if (!settings.relay_proof.empty() && crypto::ConstantTimeEqual(proof, settings.relay_proof)) {
    return config::ParseAddress(request.Header(kForwardedFor));
  }
  return settings.trusted.ClientOf(config::ParseAddress(request.peer), ForwardedFor(request));
}

// Returns false if the path does not begin with `base_path`, as when a proxy has removed that already.
bool RemoveBasePath(std::string_view base_path, httpd::Request& request) {
  const std::optional<std::string_view> rest = http::BelowPath(base_path, request.path);
  if (base_path.empty() || !rest.has_value() || !http::BelowPath("/admin", *rest).has_value()) {
    return false;
  }
  request.path.erase(0, base_path.size());
  return true;
}

}  // namespace

void Unproxy(const ProxySettings& settings, httpd::Request& request) {
  const bool from_loopback = config::IsFromLoopback(config::ParseAddress(request.peer), ForwardedFor(request));
  std::erase_if(request.headers, [](const auto& header) { return header.first == kFromLoopback; });
  if (from_loopback) {
    request.headers.emplace_back(kFromLoopback, "1");
  }

  if (const IpAddress client = ClientOfRequest(settings, request); client != kNoAddress) {
    request.peer = config::AddressText(client);
  }

  std::string base_path(http::BasePathOf({.forwarded_prefix = request.Header(kForwardedPrefix),
                                          .host = request.Header("host"),
                                          .public_url = settings.public_url}));
  const std::string_view public_path = http::PathOfUrl(settings.public_url);
  if (RemoveBasePath(public_path, request) && base_path.empty()) {
    base_path = public_path;
  }

  std::erase_if(request.headers, [](const auto& header) { return header.first == kForwardedPrefix; });
  request.headers.emplace_back(kForwardedPrefix, std::move(base_path));
}

bool IsFromLoopback(const httpd::Request& request) {
  return !request.Header(kFromLoopback).empty();
}

std::string_view BasePath(const httpd::Request& request) {
  return request.Header(kForwardedPrefix);
}

}  // namespace aurora::admin::rest
