#include "dataplane/routing/auth/client_credential.h"

#include <algorithm>
#include <array>

#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"
#include "shared/openid/jwt.h"

namespace aurora::policy {
namespace {

// API keys, admin tokens, sign-in tokens and Realtime secrets, and join tokens, which nodes of 0.6.0 accept.
constexpr std::array<std::string_view, 4> kOwnMarks = {"sk_aur_", "sk_adm_", "aurora_", "aurora-join-"};

// The signature does not matter, because a match only withholds the token.
bool NamesIssuer(std::string_view token, const std::vector<std::string>& issuers) {
  if (!openid::LooksLikeToken(token)) {
    return false;
  }
  const size_t begin = token.find('.') + 1;
  std::string claims = crypto::Base64UrlDecode(token.substr(begin, token.rfind('.') - begin)).value_or("");
  std::erase(claims, '\\');  // some issuers escape each slash
  return std::ranges::any_of(issuers, [&claims](const std::string& issuer) {
    return !issuer.empty() && claims.find('"' + issuer + '"') != std::string::npos;
  });
}

}  // namespace

std::string_view ClientCredentialOf(const http::Head& head, const model::Snapshot& snapshot,
                                    const OwnCredentials* own) {
  const std::string_view key = head.Value(kKeyHeader).empty() ? head.Value(kLiteLlmKeyHeader) : head.Value(kKeyHeader);
  const std::string_view value = head.Value(http::HeaderId::kAuthorization);
  const auto contains = [value](std::string_view part) { return value.find(part) != std::string_view::npos; };
  // A signature for this gateway is useless elsewhere, and may name an Aurora key.
  if (key.empty() || value.starts_with("AWS4-") || std::ranges::any_of(kOwnMarks, contains)) {
    return {};
  }
  const std::string_view token = value.substr(value.find_last_of(" \t") + 1);
  const model::SecretHash hash = crypto::Sha256Of(token);
  const bool configured = own != nullptr && (own->master_key == hash || NamesIssuer(token, own->issuers));
  return configured || key.ends_with(token) || snapshot.FindKey(hash) != nullptr ? std::string_view() : value;
}

}  // namespace aurora::policy
