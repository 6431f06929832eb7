// TokenKeeper: has an access token for every credential that needs one (dataplane/snapshot/cloud_auth), and renews it
// before it ends. Requests never wait for one. Thread: that of a JobThread, callbacks included. The other functions may
// be called from any thread. Units: a token is renewed 5 minutes before its end, or after half its life if that is
// later. If that fails, the old token stays in use. Readiness waits at most 5 s.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/snapshot/builder/discovery_http.h"
#include "dataplane/snapshot/builder/job_thread.h"
#include "dataplane/snapshot/cloud_auth/token.h"
#include "shared/base/time.h"

namespace aurora::snapshot {

struct TokenKeeperOptions {
  Duration first_round_max = Duration::Seconds(5);
  // The proxy for a server, if there is one. Empty: always connect directly.
  std::function<std::optional<Via>(const model::Provider&)> via;
  // Called with each new token. `account` is model::TokenAccount::key.
  std::function<void(const std::string& account, const std::string& token)> on_token;
  // Called when a token cannot be fetched, and with "" when it can be again.
  std::function<void(const std::string& provider, const std::string& error)> on_change;
};

class TokenKeeper {
 public:
  explicit TokenKeeper(TokenKeeperOptions options);
  ~TokenKeeper() = default;  // waits up to 10 s for a running request
  TokenKeeper(const TokenKeeper&) = delete;
  TokenKeeper& operator=(const TokenKeeper&) = delete;

  // Sets the providers in force. Tokens for new accounts are fetched at once.
  void SetCatalog(std::shared_ptr<const model::Catalog> catalog) { jobs_.SetCatalog(std::move(catalog)); }
  // True once the tokens of all accounts are in force or could not be fetched, or the time limit has passed.
  bool first_round_done() const { return jobs_.first_round_done(); }
  // One for each credential that needs a token.
  std::vector<JobReport> reports() const { return jobs_.reports(); }

 private:
  Jobs Plan(const std::shared_ptr<const model::Catalog>& catalog) const;
  absl::StatusOr<Duration> Renew(const model::Provider& provider, const model::TokenAccount& account) const;
  Duration Take(const model::TokenAccount& account, const accounts::Token& token) const;  // returns when to renew it

  const TokenKeeperOptions options_;
  JobThread jobs_;  // the last member, because its thread uses the others
};

}  // namespace aurora::snapshot
