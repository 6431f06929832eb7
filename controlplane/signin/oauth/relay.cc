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
  return openid::IsSecureUrl(url) && (UrlOf(url).tls || openid::IsLoopbackUrl(server_.url) || url == server_.token_url);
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
                          (openid::IsLoopbackUrl(url) && openid::IsLoopbackUrl(server_.url));
  const bool public_only = settings.public_servers_only || (!configured && settings.public_documents_only);
  context_.driver.Fetch({Lane::kMcpServer, url, body, authorization, server_.ca_file, public_only, server_.name}, done);
}

void Relay::GetFirst(std::vector<std::string> urls, const Done<HttpReply>& done) const {
  const std::string first = urls.front();
  std::erase(urls, first);
  Call(first, "", "", [self = *this, urls, done](const HttpReply& reply) {
    const bool found = reply.status == 200 && !openid::ParseObject(reply.body).empty();
    found || reply.status == 0 || urls.empty() ? done(reply) : self.GetFirst(urls, done);
  });
}

void Relay::Discover(const Done<absl::StatusOr<Setup>>& done) const {
  if (!server_.token_url.empty()) {
    ReadAuthMethod({"", server_.authorization_url, server_.scope, {server_.token_url, server_.client_id, "", "", ""}},
                   done);
    return;
  }
  const http::Url at = UrlOf(server_.url);
  const std::string root = OriginOf(at) + "/.well-known/oauth-protected-resource";
  GetFirst({root + at.path, root},
           [self = *this, done](const HttpReply& reply) { self.OnResourceMetadata(reply, done); });
}

// The endpoints are configured, so the metadata is optional and can change none of them.
void Relay::ReadAuthMethod(const Setup& setup, const Done<absl::StatusOr<Setup>>& done) const {
  const std::string url = OriginOf(UrlOf(server_.token_url)) + "/.well-known/oauth-authorization-server";
  Call(url, "", "", [setup, done](const HttpReply& reply) {
    const auto methods = openid::TextsOf(openid::ParseObject(reply.body), "token_endpoint_auth_methods_supported");
    Setup with_method = setup;
    if (std::ranges::count(methods, kSecretInForm) > 0 && std::ranges::count(methods, "client_secret_basic") == 0) {
      with_method.client.auth_method = kSecretInForm;
    }
    done(with_method);
  });
}

void Relay::OnResourceMetadata(const HttpReply& reply, const Done<absl::StatusOr<Setup>>& done) const {
  if (openid::IsOutage(reply)) {
    done(Unavailable(Who() + " cannot be found: " + openid::Describe(reply) + "."));
    return;
  }
  const nlohmann::json document = openid::ParseObject(reply.status == 200 ? reply.body : "");
  const std::vector<std::string> issuers = openid::TextsOf(document, "authorization_servers");
  Setup setup;
  // A server of the revision 2025-03-26 has no such document, and is its own authorization server.
  setup.issuer = issuers.empty() ? OriginOf(UrlOf(server_.url)) : issuers.front();
  setup.scope =
      server_.scope.empty() ? absl::StrJoin(openid::TextsOf(document, "scopes_supported"), " ") : server_.scope;
  const http::Url at = UrlOf(setup.issuer);
  const std::string origin = OriginOf(at);
  GetFirst(
      {origin + "/.well-known/oauth-authorization-server" + at.path,
       origin + "/.well-known/openid-configuration" + at.path, origin + at.path + "/.well-known/openid-configuration"},
      [self = *this, setup, done](const HttpReply& metadata) { self.OnServerMetadata(metadata, setup, done); });
}

void Relay::OnServerMetadata(const HttpReply& reply, Setup setup, const Done<absl::StatusOr<Setup>>& done) const {
  const nlohmann::json document = openid::ParseObject(reply.body);
  const bool same_issuer = UrlOf(openid::TextOf(document, "issuer")) == UrlOf(setup.issuer);
  setup.issuer = openid::TextOf(document, "issuer");
  setup.authorization_url = openid::TextOf(document, "authorization_endpoint");
  setup.client.token_url = openid::TextOf(document, "token_endpoint");
  setup.client.id = server_.client_id;
  const std::vector<std::string> methods = openid::TextsOf(document, "token_endpoint_auth_methods_supported");
  setup.client.auth_method = "client_secret_basic";
  for (const std::string_view better : {kSecretInForm, std::string_view("none")}) {
    setup.client.auth_method = std::ranges::count(methods, better) > 0 ? std::string(better) : setup.client.auth_method;
  }
  if (reply.status != 200) {
    done(Unavailable(Who() + " has no metadata: " + openid::Describe(reply) + "."));
  } else if (!same_issuer || !MayCall(setup.authorization_url) || !MayCall(setup.client.token_url) ||
             std::ranges::count(openid::TextsOf(document, "code_challenge_methods_supported"), "S256") == 0) {
    done(FailedPrecondition(Who() +
                            " must name itself as the issuer, have https endpoints and support PKCE with S256."));
  } else if (const std::string own = OriginOf(UrlOf(context_.settings.issuer));
             own == OriginOf(UrlOf(setup.authorization_url)) || own == OriginOf(UrlOf(setup.client.token_url))) {
    done(FailedPrecondition(Who() + " is the company's identity provider. An administrator must confirm that with "
                                    "authorization_url and token_url, or use exchange."));
  } else if (setup.client.id.empty()) {
    Register(openid::TextOf(document, "registration_endpoint"), setup, done);
  } else {
    done(setup);
  }
}

void Relay::Register(const std::string& url, const Setup& setup, const Done<absl::StatusOr<Setup>>& done) const {
  nlohmann::json metadata =
      openid::ParseObject(R"({"response_types": ["code"], "grant_types": ["authorization_code", "refresh_token"]})");
  metadata["client_name"] = "Aurora at " + UrlOf(context_.settings.public_url).authority;
  metadata["redirect_uris"].push_back(RedirectUri());
  metadata["token_endpoint_auth_method"] = setup.client.auth_method;
  if (!setup.scope.empty()) {
    metadata["scope"] = setup.scope;
  }
  Call(url, openid::ToText(metadata), "", [who = Who(), offered = !url.empty(), setup, done](const HttpReply& reply) {
    const nlohmann::json client = openid::ParseObject(reply.body);
    Setup registered = setup;
    registered.client.id = openid::TextOf(client, "client_id");
    registered.client.secret = openid::TextOf(client, "client_secret");
    if (client.contains("token_endpoint_auth_method")) {
      registered.client.auth_method = openid::TextOf(client, "token_endpoint_auth_method");
    }
    if (reply.status / 100 == 2 && !registered.client.id.empty()) {
      done(registered);
    } else {
      done(FailedPrecondition(who + " has not registered this gateway (" +
                              (offered ? openid::Describe(reply) : "no endpoint") +
                              "). An administrator can register it and set the server's client_id."));
    }
  });
}

// Entra ID takes the audience from the scope, and rejects the parameter. Its path is the same on all of its hosts.
std::string Relay::Resource(const RelayClient& client) const {
  const bool is_entra = UrlOf(client.token_url).path.ends_with("/oauth2/v2.0/token");
  return is_entra ? "" : server_.url.substr(0, server_.url.find('?'));
}

std::string Relay::AuthorizeUrl(const Setup& setup, const openid::Attempt& attempt) const {
  return WithQuery(setup.authorization_url, http::EncodeForm({{"response_type", "code"},
                                                              {"client_id", setup.client.id},
                                                              {"redirect_uri", attempt.redirect_uri},
                                                              {"scope", setup.scope},
                                                              {"state", attempt.state},
                                                              {"resource", Resource(setup.client)},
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
  const auto fetch = [self = *this](const openid::HttpRequest& request, const Done<HttpReply>& on_reply) {
    self.Call(request.url, request.form, request.authorization, on_reply);
  };
  const auto token_client = std::make_shared<openid::TokenClient>(
      openid::TokenClient{Who(), client.token_url, "", client.id, crypto::Secret(secret), {client.auth_method}});
  const std::string resource = http::EncodeForm({{"resource", Resource(client)}});
  openid::RequestTokens(context_.IoWith(fetch), token_client, resource.empty() ? form : form + "&" + resource, done);
}

}  // namespace aurora::signin
