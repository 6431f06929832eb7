// IdentityProvider: the company's OpenID provider as developer sign-in needs it: accounts instead of claims, and
// refreshes that end in time. Thread: that of the Context; `done` may run inside a call. Errors: those of
// openid::RelyingParty.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/signin/oauth/context.h"
#include "shared/openid/relying_party.h"

namespace aurora::signin {

struct Account {
  std::string subject;
  std::string name;
  std::vector<std::string> groups;  // as in Access
  int64_t authenticated_s = 0;      // 0: unknown
};

// PermissionDenied says why this person may not sign in.
absl::StatusOr<Account> AccountOf(const Settings& settings, const openid::Claims& claims);

class IdentityProvider {
 public:
  struct Result {
    std::optional<UpstreamTokens> tokens;
    absl::StatusOr<Account> account;
    std::optional<openid::Claims> claims = {};
    bool id_token_has_groups = false;
  };
  enum class Prompt : uint8_t { kNone, kOfflineAccess, kFreshLogin };

  explicit IdentityProvider(const Context& context);

  void SetClientSecret(const crypto::Secret& secret) { party_.SetClientSecret(secret); }
  void AuthorizeUrl(const openid::Attempt& attempt, Prompt prompt, const Done<absl::StatusOr<std::string>>& done);
  void Redeem(const openid::Attempt& attempt, const std::string& code, const Done<Result>& done);
  void Refresh(const std::string& refresh_token, const Done<Result>& done);
  // For a session whose groups have only come in ID tokens: without one, they are unknown instead of empty.
  Result ExpectGroupsInIdToken(Result refresh) const;
  // Reports an outage to the refreshes that have waited too long.
  void Tick();

 private:
  struct Waiting {
    Done<Result> done;  // null: it has been told of an outage
    int64_t until_s = 0;
  };

  std::string Scopes(const openid::Discovery& provider, Prompt prompt) const;
  Result ResultOf(const openid::Login& login) const;

  const Context& context_;
  openid::RelyingParty party_;
  // Both by the refresh token that the client has.
  std::map<std::string, Waiting> refreshing_;
  std::map<std::string, std::string> successors_;
};

}  // namespace aurora::signin
