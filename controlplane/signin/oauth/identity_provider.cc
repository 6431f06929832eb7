#include "controlplane/signin/oauth/identity_provider.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "absl/strings/str_join.h"
#include "controlplane/signin/oauth/form.h"
#include "shared/base/status.h"
#include "shared/http/form.h"
#include "shared/signin/person.h"

namespace aurora::signin {
namespace {

constexpr int64_t kMetadataSeconds = 3600;
constexpr std::string_view kSlow = "The identity provider has not responded in time.";
constexpr size_t kClaimBytesMax = 1024;

openid::Claims ClaimsOf(nlohmann::json object) {
  return openid::Claims(std::make_shared<const nlohmann::json>(std::move(object)));
}

absl::Status Unreadable(const std::string& what, const HttpReply& reply, const absl::Status& parsed) {
  return Unavailable("The identity provider's " + what + " cannot be read: " +
                     (reply.status == 200 ? std::string(parsed.message()) : Describe(reply)) + ".");
}

}  // namespace

absl::StatusOr<Account> AccountOf(const Settings& settings, const openid::Claims& claims) {
  const nlohmann::json& all = claims.all();
  Account account{claims.Text("sub"), claims.Text(settings.user_claim), {}, NumberOf(all, "auth_time")};
  if (account.subject.empty() || PersonSegment(account.name).empty() ||
      std::max(account.subject.size(), account.name.size()) > kClaimBytesMax) {
    return PermissionDenied("The account needs the claims 'sub' and '" + settings.user_claim +
                            "', each of 1 to 1024 bytes.");
  }
  if (const auto verified = all.find("email_verified");
      verified != all.end() && (*verified == false || *verified == "false")) {
    return PermissionDenied("The identity provider has not verified the e-mail address of this account.");
  }
  const std::vector<std::string> groups = claims.Texts(settings.groups_claim);
  // Entra ID does this above 200 groups. The default key might allow more than the person's own.
  const bool omitted = !claims.Texts("_claim_names." + settings.groups_claim).empty() || all.contains("hasgroups");
  if (groups.empty() && omitted && !settings.groups.empty()) {
    return PermissionDenied(
        "The identity provider has omitted the groups of this account, because it has too many. "
        "An administrator must limit the claim to the groups of this application.");
  }
  if (const auto first = std::ranges::find_first_of(settings.groups, groups); first != settings.groups.end()) {
    account.groups = {*first};
  } else if (!settings.has_default_key) {
    return PermissionDenied("None of the groups of " + account.name +
                            " may use this gateway. An administrator can add one to server.jwt.keys.");
  }
  return account;
}

void IdentityProvider::WithMetadata(const Done<absl::Status>& done) {
  if (metadata_ == nullptr) {
    ReadMetadata(done);
    return;
  }
  if (reading_.empty() && context_.now_s() > metadata_->read_s + kMetadataSeconds) {
    ReadMetadata([](const absl::Status& /*status*/) {});
  }
  done(absl::OkStatus());
}

void IdentityProvider::ReadMetadata(const Done<absl::Status>& done) {
  reading_.push_back(done);
  if (reading_.size() == 1) {
    context_.driver.Fetch(
        {Lane::kRefresh, openid::DiscoveryUrl(context_.settings.issuer), "", "", context_.settings.ca_file},
        [this](const HttpReply& reply) { OnDiscovery(reply); });
  }
}

void IdentityProvider::OnDiscovery(const HttpReply& reply) {
  const absl::StatusOr<openid::Discovery> endpoints = openid::ParseDiscovery(reply.body, context_.settings.issuer);
  if (reply.status != 200 || !endpoints.ok()) {
    EndRead(Unreadable("metadata", reply, endpoints.status()));
    return;
  }
  const nlohmann::json document = ParseObject(reply.body);
  const auto next = std::make_shared<Metadata>(Metadata{
      *endpoints, TextOf(document, "userinfo_endpoint"), TextsOf(document, "scopes_supported"), {}, context_.now_s()});
  context_.driver.Fetch({Lane::kRefresh, endpoints->jwks_uri, "", "", context_.settings.ca_file},
                        [this, next](const HttpReply& set) {
                          absl::StatusOr<openid::KeySet> keys = openid::KeySet::Parse(set.body);
                          if (set.status != 200 || !keys.ok()) {
                            EndRead(Unreadable("keys", set, keys.status()));
                            return;
                          }
                          next->keys = *std::move(keys);
                          metadata_ = next;
                          EndRead(absl::OkStatus());
                        });
}

void IdentityProvider::EndRead(const absl::Status& status) {
  for (const Done<absl::Status>& done : std::exchange(reading_, {})) {
    done(status);
  }
}

std::string IdentityProvider::Scopes(Prompt prompt) const {
  std::vector<std::string> scopes = context_.settings.scopes;
  if (scopes.empty()) {
    scopes = {"openid"};
    for (const std::string_view scope : {"email", "profile", "groups", "offline_access"}) {
      if (metadata_->scopes.empty() ? scope != "groups" : std::ranges::count(metadata_->scopes, scope) > 0) {
        scopes.emplace_back(scope);
      }
    }
  }
  if (prompt != Prompt::kOfflineAccess) {  // at Dex, a new refresh token replaces that of the person's session
    std::erase(scopes, "offline_access");
  }
  return absl::StrJoin(scopes, " ");
}

void IdentityProvider::AuthorizeUrl(const openid::Attempt& attempt, Prompt prompt,
                                    const Done<absl::StatusOr<std::string>>& done) {
  WithMetadata([=, this](const absl::Status& status) {
    if (!status.ok()) {
      done(status);
      return;
    }
    std::string url = openid::AuthorizeUrl(metadata_->endpoints, client(), Scopes(prompt), attempt);
    if (prompt == Prompt::kOfflineAccess) {
      for (const std::string_view parameter : context_.settings.parameters) {
        const size_t equals = parameter.find('=');
        url = WithQuery(url, http::EncodeForm({{parameter.substr(0, equals), parameter.substr(equals + 1)}}));
      }
    }
    done(prompt == Prompt::kFreshLogin ? WithQuery(url, "prompt=login&max_age=60") : url);
  });
}

void IdentityProvider::Redeem(const openid::Attempt& attempt, const std::string& code, const Done<Result>& done) {
  RequestTokens(openid::TokenForm(client(), attempt, code), {Lane::kSignIn, attempt.nonce, done});
}

// A slow provider may rotate the token after the client has been told of an outage. The client then returns with the
// old token, in whose place the new one is sent.
void IdentityProvider::Refresh(const std::string& refresh_token, const Done<Result>& done) {
  constexpr int64_t kPatienceSeconds = 8;
  constexpr size_t kSuccessorsMax = 10'000;
  if (!refreshing_.try_emplace(refresh_token, Waiting{done, context_.now_s() + kPatienceSeconds}).second) {
    done({std::nullopt, Unavailable(kSlow)});
    return;
  }
  const auto successor = successors_.find(refresh_token);
  const std::string current = successor == successors_.end() ? refresh_token : successor->second;
  const auto on_result = [this, refresh_token, current](Result result) {
    const Done<Result> in_time = std::move(refreshing_.extract(refresh_token).mapped().done);
    if (result.tokens.has_value()) {
      std::string& next = result.tokens->refresh_token;
      next = next.empty() ? current : next;
      successors_.erase(refresh_token);
      if (!in_time && next != refresh_token) {
        if (successors_.size() >= kSuccessorsMax) {
          successors_.erase(successors_.begin());
        }
        successors_[refresh_token] = next;
      }
    }
    if (in_time) {
      in_time(result);
    }
  };
  RequestTokens(openid::RefreshForm(client(), current), {Lane::kRefresh, "", on_result});
}

void IdentityProvider::Tick() {
  for (auto& [token, waiting] : refreshing_) {
    if (waiting.done && context_.now_s() >= waiting.until_s) {
      std::exchange(waiting.done, nullptr)({std::nullopt, Unavailable(kSlow)});
    }
  }
}

void IdentityProvider::RequestTokens(const std::string& form, const Job& job) {
  const auto on_reply = [this, job](const HttpReply& reply) {
    const absl::StatusOr<UpstreamTokens> tokens = ReadTokens("The identity provider", reply, context_.now_s());
    if (tokens.ok()) {
      VerifyIdToken({job.lane, job.nonce, job.done, *tokens}, true);
    } else {
      job.done({std::nullopt, tokens.status()});
    }
  };
  WithMetadata([this, form, job, on_reply](const absl::Status& status) {
    if (status.ok()) {
      context_.driver.Fetch({job.lane, metadata_->endpoints.token_endpoint, form, openid::ClientAuthorization(client()),
                             context_.settings.ca_file},
                            on_reply);
    } else {
      job.done({std::nullopt, status});
    }
  });
}

void IdentityProvider::VerifyIdToken(const Job& job, bool may_read_keys) {
  const Settings& settings = context_.settings;
  if (job.tokens.id_token.empty() && job.nonce.empty()) {  // it is optional in the response to a refresh
    AddUserInfo(job, ClaimsOf(nlohmann::json::object()));
    return;
  }
  const absl::StatusOr<openid::Claims> claims = openid::Verify(
      job.tokens.id_token, metadata_->keys, {settings.issuer, {settings.client_id}, context_.now_s(), job.nonce});
  if (!claims.ok() && may_read_keys) {
    ReadMetadata([this, job](const absl::Status& /*status*/) { VerifyIdToken(job, false); });
  } else if (!claims.ok()) {
    job.done({job.tokens, Unavailable("The identity provider's ID token is not valid: " +
                                      std::string(claims.status().message()) + ".")});
  } else if (claims->Text(settings.user_claim).empty() ||
             (!settings.groups.empty() && claims->Texts(settings.groups_claim).empty())) {
    AddUserInfo(job, *claims);
  } else {
    job.done({job.tokens, AccountOf(settings, *claims)});
  }
}

// Some providers, such as Okta, put only a few claims into the ID token of the code flow.
void IdentityProvider::AddUserInfo(const Job& job, const openid::Claims& claims) {
  if (!IsSecureUrl(metadata_->userinfo_url)) {
    job.done({job.tokens, claims.all().empty() ? Unavailable("The identity provider has sent no ID token.")
                                               : AccountOf(context_.settings, claims)});
    return;
  }
  // A failure must not look like an account without groups, which would get the default key.
  const auto on_reply = [this, job, claims](const HttpReply& reply) {
    nlohmann::json all = ParseObject(reply.body);
    const std::string subject = TextOf(all, "sub");
    if (reply.status != 200 || subject.empty() || (!claims.all().empty() && subject != claims.Text("sub"))) {
      job.done({job.tokens, Unreadable("user info", reply, Internal("it is no JSON about this account"))});
      return;
    }
    all.update(claims.all());
    job.done({job.tokens, AccountOf(context_.settings, ClaimsOf(all))});
  };
  context_.driver.Fetch(
      {job.lane, metadata_->userinfo_url, "", "Bearer " + job.tokens.access_token, context_.settings.ca_file},
      on_reply);
}

}  // namespace aurora::signin
