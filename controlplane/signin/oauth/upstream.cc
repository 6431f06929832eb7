#include "controlplane/signin/oauth/upstream.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "absl/strings/numbers.h"
#include "shared/base/status.h"
#include "shared/http/url.h"
#include "shared/json/parse.h"
#include "shared/openid/flow.h"

namespace aurora::signin {

nlohmann::json ParseObject(std::string_view text) {
  constexpr int kDepthMax = 16;  // copying a value is recursive
  const auto shallow = [](int depth, auto /*event*/, const auto& /*value*/) { return depth <= kDepthMax; };
  nlohmann::json value = ParseJson(text, shallow);
  return value.is_object() ? std::move(value) : nlohmann::json::object();
}

std::string TextOf(const nlohmann::json& object, const std::string& name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

std::vector<std::string> TextsOf(const nlohmann::json& object, const std::string& name) {
  std::vector<std::string> texts;
  if (const auto found = object.find(name); found != object.end() && found->is_array()) {
    for (const nlohmann::json& element : *found) {
      texts.push_back(element.is_string() ? element.get<std::string>() : "");
    }
  }
  return texts;
}

int64_t NumberOf(const nlohmann::json& object, const std::string& name) {
  const auto found = object.find(name);
  if (found != object.end() && found->is_number()) {
    return static_cast<int64_t>(std::clamp(found->get<double>(), 0.0, 1e11));
  }
  uint32_t quoted = 0;  // as Entra ID's older endpoint sends it
  return absl::SimpleAtoi(TextOf(object, name), &quoted) ? quoted : 0;
}

std::string ToText(const nlohmann::json& value) {
  return value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

bool IsLoopbackUrl(std::string_view url) {
  const absl::StatusOr<http::Url> at = http::ParseBaseUrl(http::PathOf(url));
  return at.ok() && openid::IsLoopback(at->host);
}

bool IsSecureUrl(std::string_view url) {
  const absl::StatusOr<http::Url> at = http::ParseBaseUrl(http::PathOf(url));
  return IsBearerToken(url) && url.find_first_of("#\\") == std::string_view::npos && at.ok() &&
         (at->tls || IsLoopbackUrl(url));
}

std::string ErrorCode(std::string_view text) {
  const bool plain =
      text.size() <= 40 && text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == std::string_view::npos;
  return std::string(plain ? text : "an unknown error");
}

bool IsOutage(const HttpReply& reply) {
  return reply.status == 0 || reply.status == 408 || reply.status == 429 || reply.status >= 500;
}

std::string Describe(const HttpReply& reply) {
  return reply.status == 0 ? reply.body : "status " + std::to_string(reply.status);
}

absl::StatusOr<UpstreamTokens> ReadTokens(const std::string& who, const HttpReply& reply, int64_t now_s) {
  const nlohmann::json body = ParseObject(reply.body);
  const int64_t lifetime_s = NumberOf(body, "expires_in");
  UpstreamTokens tokens{TextOf(body, "access_token"), TextOf(body, "refresh_token"), TextOf(body, "id_token"),
                        lifetime_s == 0 ? 0 : now_s + lifetime_s};
  if (reply.status == 200 && IsBearerToken(tokens.access_token)) {
    return tokens;
  }
  // Dex uses invalid_request, and GitHub bad_refresh_token. Any other error may come from a proxy or a firewall.
  constexpr std::array<std::string_view, 9> kOfGrant = {
      "invalid_grant",  "invalid_request",      "invalid_token",    "expired_token",    "access_denied",
      "login_required", "interaction_required", "consent_required", "bad_refresh_token"};
  const std::string code = IsOutage(reply) ? "" : TextOf(body, "error");
  if (std::ranges::count(kOfGrant, code) > 0) {
    return PermissionDenied(who + " responded with " + code + ".");
  }
  if (!code.empty() && code == ErrorCode(code) && code != "temporarily_unavailable" && code != "server_error" &&
      reply.status <= 401) {
    return FailedPrecondition(who + " rejects the gateway's client or its settings: " + code + ".");
  }
  return Unavailable(who + " is not available: " + Describe(reply) + ".");
}

}  // namespace aurora::signin
