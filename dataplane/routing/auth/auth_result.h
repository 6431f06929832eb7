// AuthResult: which API key a request uses, or why it has none. Thread: a value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "dataplane/base/types/snapshot.h"
#include "shared/signin/sign_out.h"

namespace aurora::policy {

enum class AuthError : uint8_t {
  kNone,
  kMissing,
  kUnknown,
  kDisabled,
  kDeactivated,
  kExpired,
  kRotated,
  kSignedOut,
  kPersonBlocked,
  // Of JSON web tokens, and of those of sign-in:
  kTokenRefused,
  kTokenWithoutKey,    // it is valid, and no API key is meant for it
  kTokenNotCheckable,  // its provider's keys are being read
};

// What a valid token says.
struct TokenClaims {
  int64_t ends_ms = 0;
  std::string_view key;  // of the rules; "" = none
  std::string user;
  signin::Session session;
  // As in signin::Access.
  std::string resource;
  std::string upstream_token;
  std::string upstream_url;
};

struct AuthResult {
  const model::KeySecret* secret = nullptr;  // valid as long as the snapshot
  AuthError error = AuthError::kMissing;
  std::string reason = {};     // of the last three errors: for the client, without anything of the token
  std::string_view user = {};  // model::PersonSegment of the token's claim; valid until the next request. "" = unknown
  bool by_claim = false;       // only the token may name the person
  int64_t token_ends_ms = INT64_MAX;
  const TokenClaims* token = nullptr;  // valid until the next request; null: the credential is an API key
  bool renewable = false;              // the token has expired, so the client should get another one and retry
};

int StatusOf(AuthError error);
std::string_view CodeOf(AuthError error);
// Valid as long as `result`.
std::string_view MessageOf(const AuthResult& result);
std::string_view MessageOf(AuthError error);

}  // namespace aurora::policy
