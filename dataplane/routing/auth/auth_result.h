// AuthResult: which API key a request uses, or why it has none. Thread: a value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "dataplane/base/types/snapshot.h"

namespace aurora::policy {

enum class AuthError : uint8_t {
  kNone,
  kMissing,
  kUnknown,
  kDisabled,
  kDeactivated,
  kExpired,
  kRotated,
  // Of JSON web tokens:
  kTokenRefused,
  kTokenWithoutKey,    // it is valid, and no API key is meant for it
  kTokenNotCheckable,  // its provider's keys are being read
};

struct AuthResult {
  const model::KeySecret* secret = nullptr;  // valid as long as the snapshot
  AuthError error = AuthError::kMissing;
  std::string reason = {};     // of the last three errors: for the client, without anything of the token
  std::string_view user = {};  // model::PersonSegment of the token's claim; valid until the next request. "" = unknown
  bool by_claim = false;       // only the token may name the person
  int64_t token_ends_ms = INT64_MAX;
};

int StatusOf(AuthError error);
std::string_view CodeOf(AuthError error);
// Valid as long as `result`.
std::string_view MessageOf(const AuthResult& result);
std::string_view MessageOf(AuthError error);

}  // namespace aurora::policy
