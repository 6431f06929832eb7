// IdentityProvider: Aurora as a client of the company's OpenID provider.
// Source: OpenID Connect Core 3.1, 5.3 and 12. Thread: that of the Context; `done` may run inside a call.
// Errors: those of ReadTokens. Always: tokens that the provider has issued reach the caller even if the account cannot
// be read, because the previous refresh token may no longer work.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/signin/oauth/context.h"
#include "controlplane/signin/oauth/upstream.h"
#include "shared/openid/flow.h"
#include "shared/openid/jwt.h"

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
  };
  enum class Prompt : uint8_t { kNone, kOfflineAccess, kFreshLogin };

  explicit IdentityProvider(const Context& context) : context_(context) {}

  void AuthorizeUrl(const openid::Attempt& attempt, Prompt prompt, const Done<absl::StatusOr<std::string>>& done);
  void Redeem(const openid::Attempt& attempt, const std::string& code, const Done<Result>& done);
  void Refresh(const std::string& refresh_token, const Done<Result>& done);
  // Reports an outage to the refreshes that have waited too long.
  void Tick();

 private:
  struct Waiting {
    Done<Result> done;  // null: it has been told of an outage
    int64_t until_s = 0;
  };
  struct Metadata {
    openid::Discovery endpoints;
    std::string userinfo_url;
    std::vector<std::string> scopes;
    openid::KeySet keys;
    int64_t read_s = 0;
  };
  struct Job {
    Lane lane = Lane::kRefresh;
    std::string nonce;
    Done<Result> done;
    UpstreamTokens tokens = {};
  };

  openid::Client client() const { return {context_.settings.client_id, context_.settings.client_secret.Reveal()}; }
  void WithMetadata(const Done<absl::Status>& done);
  void ReadMetadata(const Done<absl::Status>& done);
  void OnDiscovery(const HttpReply& reply);
  void EndRead(const absl::Status& status);
  std::string Scopes(Prompt prompt) const;
  void RequestTokens(const std::string& form, const Job& job);
  void VerifyIdToken(const Job& job, bool may_read_keys);
  void AddUserInfo(const Job& job, const openid::Claims& claims);

  const Context& context_;
  std::shared_ptr<const Metadata> metadata_;  // the last that could be read
  std::vector<Done<absl::Status>> reading_;
  // Both by the refresh token that the client has.
  std::map<std::string, Waiting> refreshing_;
  std::map<std::string, std::string> successors_;
};

}  // namespace aurora::signin
