#include "shared/openid/client_auth.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "absl/strings/str_replace.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/rsa.h"
#include "shared/crypto/sha1.h"
#include "shared/crypto/sha256.h"
#include "shared/http/form.h"
#include "shared/openid/flow.h"

namespace aurora::openid {
namespace {

std::string Sha256Text(std::string_view bytes) {
  const crypto::Digest digest = crypto::Sha256Of(bytes);
  return crypto::Base64UrlEncode(std::string(digest.begin(), digest.end()));
}

// The DER bytes of the first certificate; "": there is none.
std::string CertificateIn(std::string_view pem) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  const size_t at = pem.find(kBegin);
  pem.remove_prefix(at == std::string_view::npos ? pem.size() : at + kBegin.size());
  std::string text(pem.substr(0, pem.find('-')));
  std::erase_if(text, [](char c) { return c <= ' '; });
  return crypto::Base64Decode(text).value_or("");
}

// Each provider names keys in its own way and rejects a wrong id, so the id is not derived from the key. It stands as
// "kid: ID" beside the PEM text, in which a colon cannot occur.
std::string KeyIdIn(std::string_view pem) {
  constexpr std::string_view kLabel = "kid:";
  const size_t at = pem.find(kLabel);
  pem.remove_prefix(at == std::string_view::npos ? pem.size() : at + kLabel.size());
  pem.remove_prefix(std::min(pem.find_first_not_of(" \t\""), pem.size()));
  return std::string(pem.substr(0, pem.find_first_of(" \t\r\n\"")));
}

std::string Assertion(const TokenClient& client, const std::string& audience, int64_t now_s, std::string_view unique) {
  constexpr int64_t kLifetimeSeconds = 120;  // Auth0 allows five minutes
  nlohmann::json header = {{"alg", "RS256"}, {"typ", "JWT"}};
  if (const std::string id = KeyIdIn(client.secret.Reveal()); !id.empty()) {
    header["kid"] = id;
  }
  // Entra ID finds the key by the thumbprint of its certificate.
  if (const std::string certificate = CertificateIn(client.secret.Reveal()); !certificate.empty()) {
    header["x5t"] = crypto::Base64UrlEncode(crypto::Sha1Of(certificate));
    header["x5t#S256"] = Sha256Text(certificate);
  }
  nlohmann::json claims = {{"aud", audience}, {"jti", Sha256Text(unique)}, {"exp", now_s + kLifetimeSeconds}};
  claims["iss"] = claims["sub"] = client.id;
  claims["iat"] = claims["nbf"] = now_s;
  const std::string text = crypto::Base64UrlEncode(ToText(header)) + "." + crypto::Base64UrlEncode(ToText(claims));
  return text + "." + crypto::Base64UrlEncode(crypto::SignRs256(client.secret.Reveal(), text).value_or(""));
}

std::string IssuerOf(const TokenClient& client) {
  // The guess is right for Auth0.
  return client.issuer.empty() ? client.url.substr(0, client.url.find('/', client.url.find("//") + 2) + 1)
                               : client.issuer;
}

// `rejection`: of the first method. It is the error if all are rejected, because that method is the likeliest.
void TryMethods(const Io& io, const std::shared_ptr<TokenClient>& client, const std::string& form,
                std::vector<AuthMethod> methods, const absl::Status& rejection,
                const Done<absl::StatusOr<Tokens>>& done) {
  if (methods.empty()) {
    done(rejection);
    return;
  }
  const AuthMethod method = methods.front();
  methods.erase(methods.begin());
  const HttpRequest request = client->Authenticate(method, form, io.now_s(), io.random_bytes(16));
  io.fetch(request, [=](const HttpReply& reply) {
    const absl::StatusOr<Tokens> tokens = ReadTokens(client->who, reply, io.now_s(), request);
    if (!tokens.ok() && client->ShouldTryAnother(method, reply)) {
      TryMethods(io, client, form, methods, rejection.ok() ? tokens.status() : rejection, done);
      return;
    }
    client->accepted = tokens.ok() ? method : client->accepted;
    done(tokens);
  });
}

}  // namespace

std::vector<AuthMethod> TokenClient::Methods() const {
  if (secret.empty()) {
    return {AuthMethod::kNone};
  }
  const auto lists = [this](std::string_view name) { return std::ranges::count(auth_methods, name) > 0; };
  std::vector<AuthMethod> methods = {AuthMethod::kSecretBasic, AuthMethod::kSecretPost};
  if (crypto::IsPem(secret.Reveal())) {
    methods = {AuthMethod::kJwtForEndpoint, AuthMethod::kJwtForIssuer, AuthMethod::kJwtWithoutId};
  } else if (lists("client_secret_post") && !lists("client_secret_basic")) {
    std::ranges::reverse(methods);
  }
  std::rotate(methods.begin(), std::ranges::find(methods, accepted), methods.end());
  return methods;
}

// A server that expects the secret elsewhere may report a missing parameter.
bool TokenClient::ShouldTryAnother(AuthMethod method, const HttpReply& reply) const {
  return RejectsClient(reply) || (method != accepted && TextOf(ParseObject(reply.body), "error") == "invalid_request");
}

HttpRequest TokenClient::Authenticate(AuthMethod method, std::string form, int64_t now_s,
                                      std::string_view unique) const {
  if (method == AuthMethod::kSecretBasic) {
    return {url, std::move(form), "Basic " + crypto::Base64Encode(Encoded(id) + ":" + Encoded(secret.Reveal()))};
  }
  const std::string id_parameter = "&client_id=" + Encoded(id);
  form = absl::StrReplaceAll(form, {{id_parameter, ""}}) + (method == AuthMethod::kJwtWithoutId ? "" : id_parameter);
  if (method == AuthMethod::kSecretPost) {
    form += "&client_secret=" + Encoded(secret.Reveal());
  } else if (method != AuthMethod::kNone) {
    const std::string audience = method == AuthMethod::kJwtForIssuer ? IssuerOf(*this) : url;
    form += "&" + http::EncodeForm({{"client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"},
                                    {"client_assertion", Assertion(*this, audience, now_s, unique)}});
  }
  return {url, std::move(form)};
}

void RequestTokens(const Io& io, const std::shared_ptr<TokenClient>& client, const std::string& form,
                   const Done<absl::StatusOr<Tokens>>& done) {
  TryMethods(io, client, form, client->Methods(), absl::OkStatus(), done);
}

}  // namespace aurora::openid
