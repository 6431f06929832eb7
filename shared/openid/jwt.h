// JSON web tokens of an OpenID provider: its public keys, and what a token says that one of them signed.
// Source: RFC 7519, RFC 7517; OpenID Connect Core 3.1.3.7; RFC 8725. Thread: values. Pure.
// Units: Unix seconds. Bounds: tokens of kTokenBytesMax, key sets of kKeysMax keys; clocks may differ by kSkewSeconds.
// Errors of Verify: NotFound: the token names a key that the set does not have, so the set may be old. Unauthenticated:
// anything else, in words that contain nothing of the token.
// Always: the signature is checked first, with a public key. "none" and the HMAC algorithms are never accepted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "absl/status/statusor.h"
#include "shared/crypto/public_key.h"

namespace aurora::openid {

inline constexpr size_t kTokenBytesMax = 16 << 10;
inline constexpr size_t kKeysMax = 100;
inline constexpr int64_t kSkewSeconds = 60;

class KeySet {
 public:
  // `json`: {"keys": […]}. Keys for encryption, and of types that are unknown here, are left out.
  static absl::StatusOr<KeySet> Parse(std::string_view json);

  size_t size() const { return keys_.size(); }

 private:
  friend class Checker;
  struct Key {
    std::string id;
    std::string algorithm;  // "" = any that fits the key
    crypto::PublicKey key;
  };
  std::vector<Key> keys_;
};

struct Expected {
  std::string issuer;
  std::vector<std::string> audiences;  // the token must name one of them
  int64_t now_s = 0;
  std::string nonce = {};  // "" = not checked
};

class Claims {
 public:
  explicit Claims(std::shared_ptr<const nlohmann::json> all) : all_(std::move(all)) {}

  // "" if there is no such text.
  std::string Text(std::string_view name) const;
  // A text or an array of texts. `path`: the claim's name, or names with dots for one inside others, such as
  // realm_access.roles.
  std::vector<std::string> Texts(std::string_view path) const;
  int64_t expires_s() const;
  int64_t issued_s() const;  // 0: unknown
  const nlohmann::json& all() const { return *all_; }

 private:
  std::shared_ptr<const nlohmann::json> all_;
};

// True for a text with the form of a JSON web token.
bool LooksLikeToken(std::string_view text);

absl::StatusOr<Claims> Verify(std::string_view token, const KeySet& keys, const Expected& expected);
// True for the error of Verify that a newer token would not have.
bool IsExpiry(const absl::Status& status);

}  // namespace aurora::openid
