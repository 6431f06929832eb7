#include "dataplane/routing/auth/authenticate.h"

#include <algorithm>

#include "dataplane/routing/auth/client_credential.h"
#include "shared/http/query.h"
#include "shared/http/url.h"

namespace aurora::policy {
namespace {

// No valid key is longer. Without this limit, strangers could make the node hash megabytes.
constexpr size_t kCredentialBytesMax = 512;

// The id of the key that has signed a request for Amazon. Its SDKs send a bearer token only over https, so their users
// put a key of this gateway there: "AWS4-HMAC-SHA256 Credential=KEY/20150830/…".
std::string_view SigningKeyId(std::string_view value) {
  constexpr std::string_view kCredential = "AWS4-HMAC-SHA256 Credential=";
  return value.starts_with(kCredential) ? value.substr(kCredential.size(), value.find('/') - kCredential.size())
                                        : std::string_view();
}

std::string_view BearerToken(std::string_view value) {
  constexpr std::string_view kBearer = "Bearer ";
  if (value.size() <= kBearer.size() ||
      (!value.starts_with(kBearer) && !http::EqualsIgnoreCase(value.substr(0, kBearer.size()), kBearer))) {
    return SigningKeyId(value);
  }
  value.remove_prefix(kBearer.size());
  while (!value.empty() && value.front() == ' ') {
    value.remove_prefix(1);
  }
  return value;
}

// The result names the key, so that the attempt is logged.
[[gnu::cold]] AuthResult RejectUnknownSecret(const model::Snapshot& snapshot, const model::SecretHash& hash) {
  if (snapshot.replaced_secrets != nullptr) {
    if (const auto replaced = snapshot.replaced_secrets->find(hash); replaced != snapshot.replaced_secrets->end()) {
      return {&replaced->second, replaced->second.key->ended ? AuthError::kDeactivated : AuthError::kRotated};
    }
  }
  return {nullptr, AuthError::kUnknown};
}

// A block disables the person's keys, but is the cause that they need to know.
[[gnu::cold]] AuthError WhyDisabled(const model::Snapshot& snapshot, const model::AuthKey& key) {
  const bool is_blocked =
      key.owner_hash != 0 && snapshot.sign_outs != nullptr && snapshot.sign_outs->Blocks(key.owner_hash, key.user_path);
  return is_blocked ? AuthError::kPersonBlocked : AuthError::kDisabled;
}

std::string_view WithoutBearer(std::string_view value) {
  return BearerToken(value).empty() ? value : BearerToken(value);
}

}  // namespace

std::string_view ExtractHeaderCredential(const http::Head& head) {
  std::string_view bearer;
  std::string_view x_api_key;
  std::string_view api_key;
  std::string_view x_goog;
  for (const http::Header& header : head.all()) {
    switch (header.id) {
      case http::HeaderId::kAuthorization:
        bearer = bearer.empty() ? BearerToken(header.value) : bearer;
        break;
      case http::HeaderId::kXApiKey:
        x_api_key = x_api_key.empty() ? header.value : x_api_key;
        break;
      case http::HeaderId::kApiKey:
        api_key = api_key.empty() ? header.value : api_key;
        break;
      case http::HeaderId::kXGoogApiKey:
        x_goog = x_goog.empty() ? header.value : x_goog;
        break;
      default:
        if (header.name.size() == kKeyHeader.size() && http::EqualsIgnoreCase(header.name, kKeyHeader) &&
            !header.value.empty()) [[unlikely]] {
          return WithoutBearer(header.value);
        }
        if (header.name.size() == kLiteLlmKeyHeader.size() && http::EqualsIgnoreCase(header.name, kLiteLlmKeyHeader) &&
            !header.value.empty() && head.Value(kKeyHeader).empty()) [[unlikely]] {
          return WithoutBearer(header.value);
        }
    }
  }
  return !bearer.empty() ? bearer : !x_api_key.empty() ? x_api_key : !api_key.empty() ? api_key : x_goog;
}

std::string_view ExtractCredential(const http::Head& head) {
  const std::string_view credential = ExtractHeaderCredential(head);
  // Older clients of Google send it in the query.
  return credential.empty() ? http::ParameterValue(http::QueryOf(head.target), "key") : credential;
}

std::string_view ExtractSocketCredential(const http::Head& head) {
  constexpr std::string_view kPrefix = "openai-insecure-api-key.";
  std::string_view credential = ExtractCredential(head);
  for (const http::Header& header : head.all()) {
    const size_t at = header.value.find(kPrefix);
    if (credential.empty() && at != std::string_view::npos &&
        http::EqualsIgnoreCase(header.name, "sec-websocket-protocol")) {
      credential = header.value.substr(at + kPrefix.size());
      credential = credential.substr(0, credential.find_first_of(", "));
    }
  }
  return credential;
}

AuthError CheckSecret(const model::KeySecret& secret, int64_t unix_ms) {
  const model::AuthKey& key = *secret.key;
  if (key.ended) {
    return AuthError::kDeactivated;
  }
  if (!key.enabled) {
    return AuthError::kDisabled;
  }
  if (key.expires_at_ms != 0 && unix_ms >= key.expires_at_ms) {
    return AuthError::kExpired;
  }
  if (secret.not_after_ms != 0 && unix_ms >= secret.not_after_ms) {
    return AuthError::kRotated;
  }
  return AuthError::kNone;
}

AuthResult Authenticate(std::string_view credential, const model::Snapshot& snapshot, crypto::Sha256& sha256,
                        int64_t unix_ms, JwtReader* jwt) {
  if (credential.empty()) {
    return {nullptr, AuthError::kMissing};
  }
  if (credential.size() > (jwt == nullptr ? kCredentialBytesMax : openid::kTokenBytesMax)) {
    return {nullptr, AuthError::kUnknown};
  }
  const model::SecretHash hash = sha256.Hash(credential);
  const model::KeySecret* secret = snapshot.FindKey(hash);
  if (secret == nullptr || secret->key == nullptr) {
    return jwt == nullptr || !jwt->Reads(credential) ? RejectUnknownSecret(snapshot, hash)
                                                     : jwt->Read(credential, hash, snapshot, unix_ms);
  }
  const AuthError error = CheckSecret(*secret, unix_ms);
  return {secret, error == AuthError::kDisabled ? WhyDisabled(snapshot, *secret->key) : error};
}

std::string_view CodeOf(AuthError error) {
  switch (error) {
    case AuthError::kNone:
      return "";
    case AuthError::kMissing:
      return "missing_api_key";
    case AuthError::kUnknown:
      return "invalid_api_key";
    case AuthError::kDisabled:
      return "disabled_api_key";
    case AuthError::kDeactivated:
      return "deactivated_api_key";
    case AuthError::kExpired:
      return "expired_api_key";
    case AuthError::kRotated:
      return "rotated_api_key";
    case AuthError::kSignedOut:
      return "signed_out";
    case AuthError::kPersonBlocked:
      return "person_blocked";
    case AuthError::kTokenRefused:
      return "invalid_token";
    case AuthError::kTokenWithoutKey:
      return "no_api_key_for_token";
    case AuthError::kTokenNotCheckable:
      return "token_not_checkable";
  }
  return "";
}

int StatusOf(AuthError error) {
  const bool is_forbidden = error == AuthError::kTokenWithoutKey || error == AuthError::kPersonBlocked;
  return error == AuthError::kTokenNotCheckable ? 503 : is_forbidden ? 403 : 401;
}

std::string_view MessageOf(const AuthResult& result) {
  return result.reason.empty() ? MessageOf(result.error) : result.reason;
}

std::string_view MessageOf(AuthError error) {
  switch (error) {
    case AuthError::kNone:
      return "";
    case AuthError::kMissing:
      return "No API key was sent: use the header 'Authorization: Bearer KEY' or 'x-api-key: KEY'.";
    case AuthError::kUnknown:
      return "This API key is not valid.";
    case AuthError::kDisabled:
      return "This API key is disabled.";
    case AuthError::kDeactivated:
      return "This API key has been deactivated.";
    case AuthError::kExpired:
      return "This API key has expired.";
    case AuthError::kRotated:
      return "This API key has been rotated: use the new one.";
    case AuthError::kSignedOut:
      return "This session has been signed out. Sign in again.";
    case AuthError::kPersonBlocked:
      return "An administrator has blocked this person. Ask them to lift the block.";
    case AuthError::kTokenRefused:
    case AuthError::kTokenWithoutKey:
    case AuthError::kTokenNotCheckable:
      return "This token is not accepted.";
  }
  return "";
}

}  // namespace aurora::policy
