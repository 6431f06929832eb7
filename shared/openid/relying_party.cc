#include "shared/openid/relying_party.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "shared/base/status.h"
#include "shared/openid/groups.h"

namespace aurora::openid {
namespace {

constexpr int64_t kMetadataSeconds = 3600;

Claims ClaimsOf(nlohmann::json object) {
  return Claims(std::make_shared<const nlohmann::json>(std::move(object)));
}

absl::Status Unreadable(const std::string& what, const HttpRequest& sent, const HttpReply& reply,
                        const absl::Status& parsed) {
  return Unavailable("The identity provider's " + what +
                     " cannot be read: " + (reply.status == 0 ? "" : sent.url + ": ") +
                     (reply.status == 200 ? std::string(parsed.message()) : Describe(reply, sent)) + ".");
}

}  // namespace

RelyingParty::RelyingParty(Registration registration, Io io, Io sign_in_io)
    : registration_(std::move(registration)),
      io_(std::move(io)),
      sign_in_io_(std::move(sign_in_io)),
      client_(std::make_shared<TokenClient>(TokenClient{"The identity provider", "", registration_.issuer,
                                                        registration_.client_id, registration_.client_secret})) {}

// With a scope such as api://aurora/use, Entra ID issues an access token for that API alone.
bool RelyingParty::HasScopeOfApi() const {
  return registration_.scopes.find('/') != std::string::npos;
}

void RelyingParty::Read(const Done<absl::Status>& done) {
  reading_.push_back(done);
  if (reading_.size() > 1) {
    return;
  }
  const HttpRequest request{DiscoveryUrl(registration_.issuer)};
  io_.fetch(request, [this, request](const HttpReply& reply) {
    const absl::StatusOr<Discovery> discovery = ParseDiscovery(reply.body, registration_.issuer);
    reply.status == 200 && discovery.ok() ? ReadKeys(*discovery)
                                          : EndRead(Unreadable("metadata", request, reply, discovery.status()));
  });
}

void RelyingParty::ReadKeys(const Discovery& discovery) {
  io_.fetch({discovery.jwks_uri}, [this, discovery](const HttpReply& reply) {
    absl::StatusOr<KeySet> keys = KeySet::Parse(reply.body);
    if (reply.status != 200 || !keys.ok()) {
      EndRead(Unreadable("keys", {discovery.jwks_uri}, reply, keys.status()));
      return;
    }
    discovery_ = discovery;
    keys_ = std::make_shared<const KeySet>(*std::move(keys));
    read_s_ = io_.now_s();
    client_->url = discovery.token_endpoint;
    client_->auth_methods = discovery.auth_methods;
    EndRead(absl::OkStatus());
  });
}

void RelyingParty::EndRead(const absl::Status& status) {
  for (const Done<absl::Status>& done : std::exchange(reading_, {})) {
    done(status);
  }
}

void RelyingParty::Discover(const Done<absl::StatusOr<Discovery>>& done) {
  if (keys_ == nullptr) {
    Read([this, done](const absl::Status& status) { status.ok() ? done(discovery_) : done(status); });
    return;
  }
  if (reading_.empty() && io_.now_s() > read_s_ + kMetadataSeconds) {
    Read([](const absl::Status& /*status*/) {});
  }
  done(discovery_);
}

void RelyingParty::Redeem(const Attempt& attempt, const std::string& code, const Done<Login>& done) {
  Request(TokenForm(client(), attempt, code), {&sign_in_io_, attempt.nonce, done});
}

// Entra ID needs the API's scope again. Other providers reject a scope that the session was not granted.
void RelyingParty::Refresh(const std::string& refresh_token, const Done<Login>& done) {
  const std::string form = RefreshForm(client(), refresh_token);
  if (!HasScopeOfApi()) {
    Request(form, {&io_, "", done});
    return;
  }
  const auto on_login = [this, form, done](const Login& login) {
    absl::IsOutOfRange(login.claims.status()) ? Request(form, {&io_, "", done}) : done(login);
  };
  Request(form + "&scope=" + Encoded(registration_.scopes), {&io_, "", on_login});
}

void RelyingParty::Request(const std::string& form, const Job& job) {
  const auto on_tokens = [this, job](const absl::StatusOr<Tokens>& tokens) {
    tokens.ok() ? VerifyIdToken({job.io, job.nonce, job.done, *tokens}, true)
                : job.done({std::nullopt, tokens.status()});
  };
  Discover([this, form, io = job.io, on_tokens](const absl::StatusOr<Discovery>& discovery) {
    discovery.ok() ? RequestTokens(*io, client_, form, on_tokens) : on_tokens(discovery.status());
  });
}

void RelyingParty::VerifyIdToken(const Job& job, bool may_read_keys) {
  if (job.tokens.id_token.empty()) {  // it is optional in the response to a refresh
    job.nonce.empty() && !discovery_.userinfo_endpoint.empty()
        ? AddUserInfo(job, ClaimsOf(nlohmann::json::object()))
        : job.done({job.tokens, Unavailable("The identity provider has sent no ID token; it needs the scope openid.")});
    return;
  }
  const absl::StatusOr<Claims> claims =
      Verify(job.tokens.id_token, *keys_, {registration_.issuer, {registration_.client_id}, io_.now_s(), job.nonce});
  if (claims.ok()) {
    NeedsUserInfo(*claims) ? AddUserInfo(job, *claims) : job.done({job.tokens, claims, HasGroups(*claims)});
  } else if (may_read_keys) {
    Read([this, job](const absl::Status& /*status*/) { VerifyIdToken(job, false); });
  } else {
    job.done({job.tokens, Unauthenticated("The identity provider's ID token is not valid: " +
                                          std::string(claims.status().message()) + ".")});
  }
}

// Some providers, such as Okta, put only a few claims into the ID token of the code flow.
bool RelyingParty::NeedsUserInfo(const Claims& claims) const {
  const std::string& url = discovery_.userinfo_endpoint;
  const std::string& groups = registration_.groups_claim;
  const bool lacks_name = !registration_.user_claim.empty() && claims.Text(registration_.user_claim).empty();
  const bool lacks_groups = !groups.empty() && !claims.all().contains(groups) && claims.Texts(groups).empty() &&
                            CheckGroupsAreListed(claims, groups).ok();
  // Entra ID's user info has no groups, and its host is often closed by a firewall.
  return !url.empty() && (lacks_name || (lacks_groups && !url.starts_with("https://graph.microsoft.")));
}

void RelyingParty::AddUserInfo(const Job& job, const Claims& claims) {
  const HttpRequest request{discovery_.userinfo_endpoint, "", "Bearer " + job.tokens.access_token};
  job.io->fetch(request, [=, this](const HttpReply& reply) {
    job.done({job.tokens, Merge(claims, reply, request), HasGroups(claims)});
  });
}

absl::StatusOr<Claims> RelyingParty::Merge(const Claims& claims, const HttpReply& user_info,
                                           const HttpRequest& sent) const {
  nlohmann::json all = ParseObject(user_info.body);
  const bool has_id_token = !claims.all().empty();
  // The token is new, so a later one would be rejected too. A 403 with a web page comes from a firewall.
  if (user_info.status == 401 || (user_info.status == 403 && (user_info.body.empty() || !all.empty()))) {
    if (HasScopeOfApi() && (claims.all().contains("oid") || claims.all().contains("tid"))) {  // claims of Entra ID
      return claims;
    }
    return PermissionDenied(
        "The ID token lacks the name or the groups, and the identity provider's user info "
        "rejects the access token: " +
        Describe(user_info, sent) + ".");
  }
  const std::string subject = TextOf(all, "sub");
  if (user_info.status != 200 || subject.empty() || (has_id_token && subject != claims.Text("sub"))) {
    return Unreadable("user info", sent, user_info, Internal("it is no JSON about this account"));
  }
  all.update(claims.all());
  return ClaimsOf(std::move(all));
}

}  // namespace aurora::openid
