#include "shared/openid/responses.h"

#include <algorithm>
#include <array>

#include <nlohmann/json.hpp>

#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "shared/base/status.h"
#include "shared/base/utf8.h"
#include "shared/crypto/encoding.h"
#include "shared/http/url.h"
#include "shared/json/parse.h"
#include "shared/openid/flow.h"

namespace aurora::openid {
namespace {

bool IsVisibleAscii(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

// "": the text has not the form of one, so it may come from a proxy.
std::string ErrorCode(std::string_view text) {
  const bool plain =
      text.size() <= 40 && text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == std::string_view::npos;
  return std::string(plain ? text : "");
}

std::string DescribeError(std::string_view code, std::string_view description) {
  constexpr size_t kDescriptionBytesMax = 500;
  return (ErrorCode(code).empty() ? "an unknown error" : std::string(code)) +
         (description.empty() ? "" : " (" + OneLine(description, kDescriptionBytesMax) + ")");
}

std::string WithoutCredentials(const std::string& text, const HttpRequest& sent) {
  const std::string header = sent.authorization.substr(sent.authorization.find(' ') + 1);
  const std::string pair = crypto::Base64Decode(header).value_or("");
  std::vector<std::string> secrets = {header, Parameter("password=" + pair.substr(pair.find(':') + 1), "password")};
  for (const char* const name :
       {"code", "code_verifier", "refresh_token", "client_secret", "client_assertion", "assertion", "subject_token"}) {
    secrets.push_back(Parameter(sent.form, name));
  }
  std::vector<std::pair<std::string, std::string>> replacements;
  for (const std::string& secret : secrets) {
    replacements.emplace_back(secret, "****");
    replacements.emplace_back(Encoded(secret), "****");
  }
  return absl::StrReplaceAll(text, replacements);
}

}  // namespace

nlohmann::json ParseObject(std::string_view text) {
  constexpr int kDepthMax = 16;  // copying a value is recursive
  const auto shallow = [](int depth, auto /*event*/, const auto& /*value*/) { return depth <= kDepthMax; };
  nlohmann::json value = ParseJson(text, shallow);
  return value.is_object() ? std::move(value) : nlohmann::json::object();
}

std::string TextOf(const nlohmann::json& object, std::string_view name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

std::vector<std::string> TextsOf(const nlohmann::json& object, std::string_view name) {
  std::vector<std::string> texts;
  if (const auto found = object.find(name); found != object.end() && found->is_array()) {
    for (const nlohmann::json& element : *found) {
      texts.push_back(element.is_string() ? element.get<std::string>() : "");
    }
  }
  return texts;
}

int64_t NumberOf(const nlohmann::json& object, std::string_view name) {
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
  return at.ok() && IsLoopback(at->host);
}

bool IsSecureUrl(std::string_view url) {
  const absl::StatusOr<http::Url> at = http::ParseBaseUrl(http::PathOf(url));
  return IsVisibleAscii(url) && url.find_first_of("#\\") == std::string_view::npos && at.ok() &&
         (at->tls || IsLoopbackUrl(url));
}

std::string OneLine(std::string_view text, size_t bytes_max) {
  std::string line = ValidUtf8(text.substr(0, bytes_max));
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
  std::ranges::replace_if(line, is_control, ' ');
  return line + (text.size() > bytes_max ? "..." : "");
}

absl::StatusOr<std::string> CodeOf(const std::string& who, std::string_view query) {
  if (std::string code = Parameter(query, "code"); !code.empty()) {
    return code;
  }
  return PermissionDenied(who + " has ended the sign-in: " +
                          DescribeError(Parameter(query, "error"), Parameter(query, "error_description")) + ".");
}

bool IsOutage(const HttpReply& reply) {
  return reply.status == 0 || reply.status == 408 || reply.status == 429 || reply.status >= 500;
}

std::string Describe(const HttpReply& reply, const HttpRequest& sent) {
  if (reply.status == 0) {
    return reply.body;
  }
  const nlohmann::json body = ParseObject(reply.body);
  const std::string code = ErrorCode(TextOf(body, "error"));
  const std::string description = WithoutCredentials(TextOf(body, "error_description"), sent);
  return code.empty() && description.empty() ? "status " + std::to_string(reply.status)
                                             : DescribeError(code, description);
}

// Keycloak uses unauthorized_client, GitHub incorrect_client_credentials, and Auth0 a 401 with access_denied.
bool RejectsClient(const HttpReply& reply) {
  const std::string code = IsOutage(reply) ? "" : ErrorCode(TextOf(ParseObject(reply.body), "error"));
  return code.find("client") != std::string::npos || (reply.status == 401 && (code.empty() || code == "access_denied"));
}

absl::StatusOr<Tokens> ReadTokens(const std::string& who, const HttpReply& reply, int64_t now_s,
                                  const HttpRequest& sent) {
  const nlohmann::json body = ParseObject(reply.body);
  const int64_t lifetime_s = NumberOf(body, "expires_in");
  Tokens tokens{TextOf(body, "access_token"), TextOf(body, "refresh_token"), TextOf(body, "id_token"),
                lifetime_s == 0 ? 0 : now_s + lifetime_s};
  if (reply.status == 200 && IsVisibleAscii(tokens.access_token)) {
    return tokens;
  }
  // Dex uses invalid_request, and GitHub bad_refresh_token. Any other error may come from a proxy or a firewall.
  constexpr std::array<std::string_view, 12> kOfGrant = {"invalid_grant",
                                                         "invalid_request",
                                                         "invalid_token",
                                                         "expired_token",
                                                         "access_denied",
                                                         "login_required",
                                                         "interaction_required",
                                                         "consent_required",
                                                         "bad_refresh_token",
                                                         "mfa_required",
                                                         "mfa_registration_required",
                                                         "account_selection_required"};
  const std::string code = IsOutage(reply) ? "" : ErrorCode(TextOf(body, "error"));
  const std::string reason = Describe(reply, sent) + ".";
  if (std::ranges::count(kOfGrant, code) > 0 && !RejectsClient(reply)) {
    return PermissionDenied(who + " responded with " + reason);
  }
  const bool is_rejection = reply.status <= 401 || (reply.status == 403 && code == "unauthorized_client");
  if (!code.empty() && code != "temporarily_unavailable" && code != "server_error" && is_rejection) {
    return absl::Status(code == "invalid_scope" ? absl::StatusCode::kOutOfRange : absl::StatusCode::kFailedPrecondition,
                        who + " rejects the gateway's client or its settings: " + reason);
  }
  return Unavailable(who + " is not available: " + reason);
}

}  // namespace aurora::openid
