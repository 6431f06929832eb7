// TokenCheck: finds out whose bearer token this is: AURORA_MASTER_KEY, which has no limits, a stored admin token, or
// that of somebody whom an OpenID provider has signed in.
// Source: docs/reference/admin-api.md; docs/reference/admin-access.md. Thread: any; immutable after construction.
// Errors: Unauthenticated or PermissionDenied, which each face translates.
// Always: only digests of tokens are kept, and a comparison takes the same time for every wrong token.
#pragma once

#include <functional>
#include <string_view>

#include "controlplane/admin/handlers/access/caller.h"
#include "shared/base/status.h"
#include "shared/base/time.h"
#include "shared/crypto/secret.h"
#include "shared/crypto/sha256.h"

namespace aurora::admin {

// The answer to a wrong token is delayed by this. Requests with the right token never wait.
inline constexpr Duration kLoginDelay = Duration::Millis(300);
// If more delayed answers than this are waiting on one face, a wrong token is refused at once.
inline constexpr size_t kLoginsDelayed = 64;
inline constexpr std::string_view kTooManyLogins =
    "too many requests with a wrong admin token; try again in a second";

class TokenBook;

class TokenCheck {
 public:
  using Identify = std::function<absl::StatusOr<Caller>(std::string_view token)>;

  // `book`: the stored tokens; null: there are none.
  // `identify`: says who has a token of an OpenID provider; empty: none is accepted.
  explicit TokenCheck(const crypto::Secret& master_key, const TokenBook* book = nullptr, Identify identify = nullptr);

  // False if there is no master key. Then no token is accepted, stored ones neither.
  bool enabled() const { return enabled_; }
  const TokenBook* book() const { return book_; }
  const crypto::Digest& digest() const { return digest_; }
  // `authorization`: the header's value, "Bearer TOKEN". Unauthenticated with a hint; PermissionDenied if there is no
  // master key. Fills in `caller` unless it is null.
  absl::Status Check(std::string_view authorization, Caller* caller = nullptr) const;
  // Call it if a request from another machine relies on the master key, as a token or as the key of its session.
  // PermissionDenied if that key is easy to guess.
  absl::Status CheckFromNetwork() const;

 private:
  bool enabled_;
  bool guessable_;
  crypto::Digest digest_;
  const TokenBook* book_;
  Identify identify_;
};

}  // namespace aurora::admin
