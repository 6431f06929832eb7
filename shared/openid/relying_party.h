// RelyingParty: Aurora's one client of OpenID providers. Developer sign-in, the dashboard, aurora-ctl and client JWTs
// get a provider's metadata, keys, tokens and claims through it. Source: OpenID Connect Core 3.1, 5.3 and 12.
// Thread: one; `done` may run inside a call. Pure: an Io sends the requests.
// Errors: those of ReadTokens; Unauthenticated for an ID token that is not valid.
// Always: tokens that the provider has issued reach the caller even if the claims cannot be read, because the previous
// refresh token may no longer work. Claims that cannot be read never look like an account without groups.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "shared/openid/client_auth.h"
#include "shared/openid/flow.h"
#include "shared/openid/jwt.h"

namespace aurora::openid {

struct Registration {
  std::string issuer;
  std::string client_id = {};
  crypto::Secret client_secret = {};
  std::string scopes = {};  // as configured, separated by spaces
  // The user info is read if the ID token lacks one of these; "": it is not needed.
  std::string user_claim = {};
  std::string groups_claim = {};
};

struct Login {
  std::optional<Tokens> tokens;
  absl::StatusOr<Claims> claims;
  bool id_token_has_groups = false;
};

class RelyingParty {
 public:
  // `sign_in_io` has the requests that a browser causes, so that a driver can keep them from delaying the others.
  RelyingParty(Registration registration, Io io, Io sign_in_io);

  // Of the last successful read; null before it.
  const std::shared_ptr<const KeySet>& keys() const { return keys_; }
  void SetClientSecret(const crypto::Secret& secret) { client_->secret = secret; }

  // Reads the metadata and the keys now.
  void Read(const Done<absl::Status>& done);
  // Waits for a read only if none has succeeded yet.
  void Discover(const Done<absl::StatusOr<Discovery>>& done);
  void Redeem(const Attempt& attempt, const std::string& code, const Done<Login>& done);
  void Refresh(const std::string& refresh_token, const Done<Login>& done);

 private:
  struct Job {
    const Io* io = nullptr;
    std::string nonce;  // "": a refresh
    Done<Login> done;
    Tokens tokens = {};
  };

  Client client() const { return {client_->id, client_->secret.Reveal()}; }
  bool HasScopeOfApi() const;
  void ReadKeys(const Discovery& discovery);
  void EndRead(const absl::Status& status);
  void Request(const std::string& form, const Job& job);
  void VerifyIdToken(const Job& job, bool may_read_keys);
  bool HasGroups(const Claims& claims) const { return !claims.Texts(registration_.groups_claim).empty(); }
  bool NeedsUserInfo(const Claims& claims) const;
  void AddUserInfo(const Job& job, const Claims& claims);
  absl::StatusOr<Claims> Merge(const Claims& claims, const HttpReply& user_info, const HttpRequest& sent) const;

  const Registration registration_;
  const Io io_;
  const Io sign_in_io_;
  const std::shared_ptr<TokenClient> client_;
  Discovery discovery_;
  std::shared_ptr<const KeySet> keys_;
  int64_t read_s_ = 0;
  std::vector<Done<absl::Status>> reading_;
};

}  // namespace aurora::openid
