// SessionSealer: keeps a dashboard session in an encrypted cookie that every node with the same admin token can read.
// No node stores sessions.
// Source: docs/internals/adr/0012-sealed-session.md. AES-256-GCM (shared/crypto/seal.h) with a key derived from the
// admin token.
// Thread: immutable after construction. Units: seconds since 1970.
// Errors: Unauthenticated for a cookie that was not made here, was changed, or has expired; the caller does not learn
// which.
// Always: a session ends kSessionMax after its sign-in, kSessionIdle after its last use, and with the secret or the
// permission with which it began. Each session has its own CSRF token, which never changes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "controlplane/admin/handlers/access/caller.h"
#include "shared/base/status.h"
#include "shared/crypto/secret.h"
#include "shared/crypto/sha256.h"

namespace aurora::admin {

inline constexpr int64_t kSessionMax = 12 * 3600;
inline constexpr int64_t kSessionIdle = 3600;
inline constexpr int64_t kSessionRenewAfter = 300;  // the cookie is renewed if its `seen` is older than this
inline constexpr int64_t kSessionSkew = 300;        // how far another node's clock may be ahead

struct Session {
  int64_t started = 0;
  int64_t seen = 0;
  std::string csrf;  // base64url of 16 random bytes; encrypted inside the cookie
  // Who signed in. Without a name: whoever has the master key. `address` is not kept.
  Caller who = {};

  int64_t expires() const;
};

class SessionSealer {
 public:
  // `token_digest`: SHA-256 of the admin token. The encryption key is another hash of it.
  explicit SessionSealer(const crypto::Digest& token_digest);

  static Session Begin(int64_t now);
  std::string Seal(const Session& session) const;
  absl::StatusOr<Session> Open(std::string_view sealed, int64_t now) const;

  // The same for another text, which only these nodes can read. nullopt: it was not sealed here.
  std::string SealText(std::string_view text) const;
  std::optional<std::string> OpenText(std::string_view sealed) const;

 private:
  crypto::Secret key_;
};

// Over TLS the name begins with __Secure-. Browsers accept such a cookie only over TLS, so an unencrypted answer cannot
// have set it.
std::string_view SessionCookieName(bool secure);
// The value of `name` in a Cookie header; "" if it is missing.
std::string_view CookieValue(std::string_view cookie_header, std::string_view name);
// A Set-Cookie value that lasts `max_age` seconds; 0 deletes the cookie. Its path is /admin below
// `base_path`, so the browser never sends it to /v1.
std::string SessionCookie(bool secure, std::string_view base_path, std::string_view sealed, int64_t max_age);

}  // namespace aurora::admin
