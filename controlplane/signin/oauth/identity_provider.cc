#include "controlplane/signin/oauth/identity_provider.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "controlplane/signin/oauth/form.h"
#include "shared/base/status.h"
#include "shared/http/form.h"
#include "shared/openid/groups.h"
#include "shared/signin/person.h"

namespace aurora::signin {
namespace {

constexpr std::string_view kSlow = "The identity provider has not responded in time.";
constexpr size_t kClaimBytesMax = 1024;

openid::Registration RegistrationOf(const Settings& settings) {
  return {.issuer = settings.issuer,
          .client_id = settings.client_id,
          .client_secret = settings.client_secret,
          .scopes = absl::StrJoin(settings.scopes, " "),
          .user_claim = settings.user_claim,
          .groups_claim = settings.groups.empty() ? "" : settings.groups_claim};
}

openid::Io IoOfLane(const Context& context, Lane lane) {
  return context.IoWith([&context, lane](const openid::HttpRequest& request, const Done<HttpReply>& done) {
    context.driver.Fetch({lane, request.url, request.form, request.authorization, context.settings.ca_file}, done);
  });
}

// Someone who can choose their address could otherwise spend a colleague's budget.
bool IsNamedByUnverifiedEmail(const Settings& settings, const nlohmann::json& claims) {
  const auto verified = claims.find("email_verified");
  const std::string email = openid::TextOf(claims, "email");
  const bool named = settings.user_claim.ends_with("mail") ||
                     (!email.empty() && absl::EqualsIgnoreCase(email, openid::TextOf(claims, settings.user_claim)));
  return named && verified != claims.end() && (*verified == false || *verified == "false");
}

// The page /key needs no refresh token, but it does need parameters such as Auth0's `organization`.
bool SendsParameter(IdentityProvider::Prompt prompt, std::string_view name) {
  if (name == "prompt" || name == "access_type" || name == "approval_prompt") {
    return prompt == IdentityProvider::Prompt::kOfflineAccess;
  }
  return name != "max_age" || prompt != IdentityProvider::Prompt::kFreshLogin;
}

}  // namespace

absl::StatusOr<Account> AccountOf(const Settings& settings, const openid::Claims& claims) {
  const nlohmann::json& all = claims.all();
  Account account{claims.Text("sub"), claims.Text(settings.user_claim), {}, openid::NumberOf(all, "auth_time")};
  if (account.subject.empty() || PersonSegment(account.name).empty() ||
      std::max(account.subject.size(), account.name.size()) > kClaimBytesMax) {
    return PermissionDenied("The account needs the claims 'sub' and '" + settings.user_claim +
                            "', each of 1 to 1024 bytes. `aurora-ctl sign-in test` shows its claims.");
  }
  if (settings.require_verified_email && IsNamedByUnverifiedEmail(settings, all)) {
    return PermissionDenied("The identity provider has not verified the e-mail address " + account.name +
                            ". If people cannot choose their address there, an administrator can set "
                            "server.oauth.require_verified_email to false.");
  }
  if (!settings.groups.empty()) {
    AURORA_RETURN_IF_ERROR(openid::CheckGroupsAreListed(claims, settings.groups_claim));
  }
  const std::vector<std::string> groups = claims.Texts(settings.groups_claim);
  if (const auto first = std::ranges::find_first_of(settings.groups, groups); first != settings.groups.end()) {
    account.groups = {*first};
  } else if (settings.default_key.empty()) {
    return PermissionDenied("None of the groups of " + account.name + " may use this gateway. " +
                            openid::DescribeGroups(claims, settings.groups_claim) +
                            " An administrator can add a group to server.jwt.keys.");
  }
  return account;
}

IdentityProvider::IdentityProvider(const Context& context)
    : context_(context),
      party_(RegistrationOf(context.settings), IoOfLane(context, Lane::kRefresh), IoOfLane(context, Lane::kSignIn)) {}

IdentityProvider::Result IdentityProvider::ResultOf(const openid::Login& login) const {
  if (!login.claims.ok()) {
    return {login.tokens, login.claims.status()};
  }
  return {login.tokens, AccountOf(context_.settings, *login.claims), *login.claims, login.id_token_has_groups};
}

IdentityProvider::Result IdentityProvider::ExpectGroupsInIdToken(Result refresh) const {
  if (!refresh.claims.has_value() || !refresh.tokens.has_value() || !refresh.tokens->id_token.empty()) {
    return refresh;
  }
  const std::string& claim = context_.settings.groups_claim;
  if (context_.settings.groups.empty() || refresh.claims->all().contains(claim) ||
      !refresh.claims->Texts(claim).empty()) {
    return refresh;
  }

  if (!context_.settings.require_verified_email ||
      !IsNamedByUnverifiedEmail(context_.settings, refresh.claims->all())) {
    refresh.account = Unavailable("The identity provider has sent no ID token, and its user info lacks the claim '" +
                                  claim + "'. A session keeps its group for 12 hours; add the claim to the user info.");
  }
  return refresh;
}

std::string IdentityProvider::Scopes(const openid::Discovery& provider, Prompt prompt) const {
  std::vector<std::string> scopes = context_.settings.scopes;
  if (scopes.empty()) {
    scopes = {"openid"};
    for (const std::string_view scope : {"email", "profile", "groups", "offline_access"}) {
      if (provider.scopes.empty() ? scope != "groups" : std::ranges::count(provider.scopes, scope) > 0) {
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
  party_.Discover([=, this](const absl::StatusOr<openid::Discovery>& provider) {
    if (!provider.ok()) {
      done(provider.status());
      return;
    }
    std::string url =
        openid::AuthorizeUrl(*provider, {context_.settings.client_id, ""}, Scopes(*provider, prompt), attempt);
    for (const std::string_view parameter : context_.settings.parameters) {
      const std::string_view name = parameter.substr(0, parameter.find('='));
      if (SendsParameter(prompt, name)) {
        url = WithQuery(url, http::EncodeForm({{name, parameter.substr(name.size() + 1)}}));
      }
    }
    done(prompt == Prompt::kFreshLogin ? WithQuery(url, "prompt=login&max_age=60") : url);
  });
}

void IdentityProvider::Redeem(const openid::Attempt& attempt, const std::string& code, const Done<Result>& done) {
  party_.Redeem(attempt, code, [this, done](const openid::Login& login) { done(ResultOf(login)); });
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
  const auto on_result = [this, refresh_token, current](const openid::Login& login) {
    Result result = ResultOf(login);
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
  party_.Refresh(current, on_result);
}

void IdentityProvider::Tick() {
  for (auto& [token, waiting] : refreshing_) {
    if (waiting.done && context_.now_s() >= waiting.until_s) {
      std::exchange(waiting.done, nullptr)({std::nullopt, Unavailable(kSlow)});
    }
  }
}

}  // namespace aurora::signin
