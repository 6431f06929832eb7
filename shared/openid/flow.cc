#include "shared/openid/flow.h"

#include <algorithm>
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "shared/base/status.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"
#include "shared/http/query.h"
#include "shared/http/url.h"

namespace aurora::openid {
namespace {

using Object = nlohmann::json;

constexpr size_t kReasonMax = 200;

std::string Member(const Object& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

void AddParameter(std::string& out, std::string_view name, std::string_view value) {
  out.append(out.empty() || out.ends_with('?') || out.ends_with('&') ? "" : "&").append(name).append("=");
  http::PercentEncode(value, [&out](std::string_view part) { out.append(part); });
}

std::string Encoded(std::string_view text) {
  std::string out;
  http::PercentEncode(text, [&out](std::string_view part) { out.append(part); });
  return out;
}

// Codes and tokens must not cross a network in clear.
absl::Status CheckEndpoint(std::string_view name, std::string_view url) {
  const absl::StatusOr<http::Url> at = http::ParseBaseUrl(url.substr(0, url.find('?')));
  return at.ok() && (at->tls || IsLoopback(at->host))
             ? absl::OkStatus()
             : InvalidArgument("the issuer's " + std::string(name) + " is not an https URL");
}

// What the provider says, as far as it can be shown.
std::string Reason(const Object& object) {
  std::string out = Member(object, "error");
  const std::string more = Member(object, "error_description");
  out += more.empty() ? "" : ": " + more;
  std::erase_if(out, [](char c) { return c < ' ' || c == '\x7f'; });
  return out.substr(0, kReasonMax);
}

}  // namespace

std::string DiscoveryUrl(std::string_view issuer) {
  return std::string(issuer) + (issuer.ends_with('/') ? "" : "/") + ".well-known/openid-configuration";
}

absl::StatusOr<Discovery> ParseDiscovery(std::string_view json, std::string_view issuer) {
  const Object document = Object::parse(json, nullptr, false);
  Discovery out{Member(document, "issuer"), Member(document, "authorization_endpoint"),
                Member(document, "token_endpoint"), Member(document, "jwks_uri")};
  if (out.issuer != issuer) {
    return InvalidArgument("the discovery document names the issuer \"" + out.issuer.substr(0, kReasonMax) +
                           "\"; write the setting exactly like that");
  }
  const std::array<std::pair<std::string_view, const std::string*>, 3> endpoints = {
      {{"authorization_endpoint", &out.authorization_endpoint},
       {"token_endpoint", &out.token_endpoint},
       {"jwks_uri", &out.jwks_uri}}};
  for (const auto& [name, url] : endpoints) {
    AURORA_RETURN_IF_ERROR(CheckEndpoint(name, *url));
  }
  return out;
}

Attempt NewAttempt(std::string_view random, std::string redirect_uri) {
  const size_t part = random.size() / 3;
  return {crypto::Base64UrlEncode(random.substr(0, part)), crypto::Base64UrlEncode(random.substr(part, part)),
          crypto::Base64UrlEncode(random.substr(2 * part, part)), std::move(redirect_uri)};
}

std::string ChallengeOf(std::string_view verifier) {
  const crypto::Digest digest = crypto::Sha256Of(verifier);
  return crypto::Base64UrlEncode(std::string(digest.begin(), digest.end()));
}

bool IsLoopback(std::string_view host) {
  return host == "localhost" || host == "::1" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string_view::npos);
}

std::string AuthorizeUrl(const Discovery& provider, const Client& client, std::string_view scopes,
                         const Attempt& attempt) {
  std::string out = provider.authorization_endpoint;
  out += out.find('?') == std::string::npos ? "?" : "&";
  AddParameter(out, "response_type", "code");
  AddParameter(out, "client_id", client.id);
  AddParameter(out, "redirect_uri", attempt.redirect_uri);
  AddParameter(out, "scope", scopes);
  AddParameter(out, "state", attempt.state);
  AddParameter(out, "nonce", attempt.nonce);
  AddParameter(out, "code_challenge", ChallengeOf(attempt.verifier));
  AddParameter(out, "code_challenge_method", "S256");
  return out;
}

std::string TokenForm(const Client& client, const Attempt& attempt, std::string_view code) {
  std::string out;
  AddParameter(out, "grant_type", "authorization_code");
  AddParameter(out, "code", code);
  AddParameter(out, "redirect_uri", attempt.redirect_uri);
  AddParameter(out, "code_verifier", attempt.verifier);
  if (client.secret.empty()) {
    AddParameter(out, "client_id", client.id);
  }
  return out;
}

std::string RefreshForm(const Client& client, std::string_view refresh_token) {
  std::string out;
  AddParameter(out, "grant_type", "refresh_token");
  AddParameter(out, "refresh_token", refresh_token);
  if (client.secret.empty()) {
    AddParameter(out, "client_id", client.id);
  }
  return out;
}

std::string ClientAuthorization(const Client& client) {
  return client.secret.empty() ? ""
                               : "Basic " + crypto::Base64Encode(Encoded(client.id) + ":" + Encoded(client.secret));
}

absl::StatusOr<Tokens> ParseTokens(int status, std::string_view body) {
  const Object answer = Object::parse(body, nullptr, false);
  Tokens out{Member(answer, "id_token"), Member(answer, "refresh_token")};
  if (status == 200 && !out.id_token.empty()) {
    return out;
  }
  const std::string reason = Reason(answer);
  return Unauthenticated("the issuer gave no token: " +
                         (!reason.empty() ? reason
                          : status == 200 ? "the response has no id_token; the scopes must include openid"
                                          : "status " + std::to_string(status)));
}

std::string Parameter(std::string_view query, std::string_view name) {
  while (!query.empty()) {
    const http::QueryParameter parameter = http::TakeParameter(query);
    std::string value(parameter.value.value_or(""));
    std::replace(value.begin(), value.end(), '+', ' ');
    std::string decoded;
    if (parameter.name == name && http::PercentDecode(value, decoded)) {
      return decoded;
    }
  }
  return "";
}

}  // namespace aurora::openid
