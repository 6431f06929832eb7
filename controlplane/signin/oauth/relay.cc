#include "controlplane/signin/oauth/relay.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "absl/strings/str_join.h"
#include "controlplane/signin/oauth/form.h"
#include "shared/base/status.h"
#include "shared/http/form.h"

namespace aurora::signin {
namespace {

constexpr std::string_view kSecretInForm = "client_secret_post";

http::Url UrlOf(std::string_view text) {
  return http::ParseBaseUrl(http::PathOf(text)).value_or(http::Url());
}

std::string OriginOf(const http::Url& url) {
  return (url.tls ? "https://" : "http://") + url.authority;
}

}  // namespace

bool Relay::MayCall(const std::string& url) const {
  return IsSecureUrl(url) && (UrlOf(url).tls || IsLoopbackUrl(server_.url) || url == server_.token_url);
}

// A host that the server has named gets no more trust than one that a client names.
void Relay::Call(const std::string& url, const std::string& body, const std::string& authorization,
                 const Done<HttpReply>& done) const {
  if (!MayCall(url)) {
    done({0, "'" + url.substr(0, 100) + "' is not an https URL"});
    return;
  }
  const Settings& settings = context_.settings;
  const bool configured = url == server_.token_url || UrlOf(url).host == UrlOf(server_.url).host ||
                          (IsLoopbackUrl(url) && IsLoopbackUrl(server_.url));
  const bool public_only = settings.public_servers_only || (!configured && settings.public_documents_only);
  context_.driver.Fetch({Lane::kMcpServer, url, body, authorization, server_.ca_file, public_only, server_.name}, done);
}

void Relay::GetFirst(std::vector<std::string> urls, const Done<HttpReply>& done) const {
  const std::string first = urls.front();
  std::erase(urls, first);
  Call(first, "", "", [self = *this, urls, done](const HttpReply& reply) {
    const bool found = reply.status == 200 && !ParseObject(reply.body).empty();
    found || reply.status == 0 || urls.empty() ? done(reply) : self.GetFirst(urls, done);
  });
}

void Relay::Discover(const Done<absl::StatusOr<Setup>>& done) const {
  if (!server_.token_url.empty()) {
    done(Setup{"", server_.authorization_url, server_.scope, {server_.token_url, server_.client_id, "", "", ""}});
    return;
  }
  const http::Url at = UrlOf(server_.url);
  const std::string root = OriginOf(at) + "/.well-known/oauth-protected-resource";
  GetFirst({root + at.path, root},
           [self = *this, done](const HttpReply& reply) { self.OnResourceMetadata(reply, done); });
}

void Relay::OnResourceMetadata(const HttpReply& reply, const Done<absl::StatusOr<Setup>>& done) const {
  if (IsOutage(reply)) {
    done(Unavailable(Who() + " cannot be found: " + Describe(reply) + "."));
    return;
  }
  const nlohmann::json document = ParseObject(reply.status == 200 ? reply.body : "");
  const std::vector<std::string> issuers = TextsOf(document, "authorization_servers");
  Setup setup;
  // A server of the revision 2025-03-26 has no such document, and is its own authorization server.
  setup.issuer = issuers.empty() ? OriginOf(UrlOf(server_.url)) : issuers.front();
  setup.scope = server_.scope.empty() ? absl::StrJoin(TextsOf(document, "scopes_supported"), " ") : server_.scope;
  const http::Url at = UrlOf(setup.issuer);
  const std::string origin = OriginOf(at);
  GetFirst(
      {origin + "/.well-known/oauth-authorization-server" + at.path,
       origin + "/.well-known/openid-configuration" + at.path, origin + at.path + "/.well-known/openid-configuration"},
      [self = *this, setup, done](const HttpReply& metadata) { self.OnServerMetadata(metadata, setup, done); });
}

void Relay::OnServerMetadata(const HttpReply& reply, Setup setup, const Done<absl::StatusOr<Setup>>& done) const {
  const nlohmann::json document = ParseObject(reply.body);
  const bool same_issuer = UrlOf(TextOf(document, "issuer")) == UrlOf(setup.issuer);
  setup.issuer = TextOf(document, "issuer");
  setup.authorization_url = TextOf(document, "authorization_endpoint");
  setup.client.token_url = TextOf(document, "token_endpoint");
  setup.client.id = server_.client_id;
  const std::vector<std::string> methods = TextsOf(document, "token_endpoint_auth_methods_supported");
  setup.client.auth_method = "client_secret_basic";
  for (const std::string_view better : {kSecretInForm, std::string_view("none")}) {
    setup.client.auth_method = std::ranges::count(methods, better) > 0 ? std::string(better) : setup.client.auth_method;
  }
  if (reply.status != 200) {
    done(Unavailable(Who() + " has no metadata: " + Describe(reply) + "."));
  } else if (!same_issuer || !MayCall(setup.authorization_url) || !MayCall(setup.client.token_url) ||
             std::ranges::count(TextsOf(document, "code_challenge_methods_supported"), "S256") == 0) {
    done(FailedPrecondition(Who() +
                            " must name itself as the issuer, have https endpoints and support PKCE with S256."));
  } else if (const std::string own = OriginOf(UrlOf(context_.settings.issuer));
             own == OriginOf(UrlOf(setup.authorization_url)) || own == OriginOf(UrlOf(setup.client.token_url))) {
    done(FailedPrecondition(Who() + " is the company's identity provider. An administrator must confirm that with "
                                    "authorization_url and token_url, or use exchange."));
  } else if (setup.client.id.empty()) {
    Register(TextOf(document, "registration_endpoint"), setup, done);
  } else {
    done(setup);
  }
}

void Relay::Register(const std::string& url, const Setup& setup, const Done<absl::StatusOr<Setup>>& done) const {
  nlohmann::json metadata =
      ParseObject(R"({"response_types": ["code"], "grant_types": ["authorization_code", "refresh_token"]})");
  metadata["client_name"] = "Aurora at " + UrlOf(context_.settings.public_url).authority;
  metadata["redirect_uris"].push_back(RedirectUri());
  metadata["token_endpoint_auth_method"] = setup.client.auth_method;
  if (!setup.scope.empty()) {
    metadata["scope"] = setup.scope;
  }
  Call(url, ToText(metadata), "", [who = Who(), offered = !url.empty(), setup, done](const HttpReply& reply) {
    const nlohmann::json client = ParseObject(reply.body);
    Setup registered = setup;
    registered.client.id = TextOf(client, "client_id");
    registered.client.secret = TextOf(client, "client_secret");
    if (client.contains("token_endpoint_auth_method")) {
      registered.client.auth_method = TextOf(client, "token_endpoint_auth_method");
    }
    if (reply.status / 100 == 2 && !registered.client.id.empty()) {
      done(registered);
    } else {
      done(FailedPrecondition(who + " has not registered this gateway (" + (offered ? Describe(reply) : "no endpoint") +
                              "). An administrator can register it and set the server's client_id."));
    }
  });
}

std::string Relay::AuthorizeUrl(const Setup& setup, const openid::Attempt& attempt) const {
  return WithQuery(setup.authorization_url, http::EncodeForm({{"response_type", "code"},
                                                              {"client_id", setup.client.id},
                                                              {"redirect_uri", attempt.redirect_uri},
                                                              {"scope", setup.scope},
                                                              {"state", attempt.state},
                                                              {"resource", Resource()},
                                                              {"code_challenge", openid::ChallengeOf(attempt.verifier)},
                                                              {"code_challenge_method", "S256"}}));
}

void Relay::Redeem(const RelayClient& client, const openid::Attempt& attempt, const std::string& code,
                   const Done<absl::StatusOr<UpstreamTokens>>& done) const {
  RequestTokens(client, openid::TokenForm({client.id, ""}, attempt, code), done);
}

void Relay::Refresh(const RelayClient& client, const Done<absl::StatusOr<UpstreamTokens>>& done) const {
  RequestTokens(client, openid::RefreshForm({client.id, ""}, client.refresh_token), done);
}

void Relay::RequestTokens(const RelayClient& client, const std::string& form,
                          const Done<absl::StatusOr<UpstreamTokens>>& done) const {
  const bool stored = client.token_url == server_.token_url && client.id == server_.client_id;
  const std::string_view secret = stored ? server_.client_secret.Reveal() : client.secret;
  const bool in_form = client.auth_method == kSecretInForm;
  Call(client.token_url,
       form + "&" + http::EncodeForm({{"resource", Resource()}, {"client_secret", in_form ? secret : ""}}),
       in_form ? "" : openid::ClientAuthorization({client.id, secret}),
       [self = *this, done](const HttpReply& reply) { done(ReadTokens(self.Who(), reply, self.context_.now_s())); });
}

}  // namespace aurora::signin
