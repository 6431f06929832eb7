#include "dataplane/routing/auth/session_token.h"

#include <algorithm>
#include <charconv>

#include "shared/crypto/encoding.h"
#include "shared/crypto/seal.h"
#include "shared/signin/record.h"

namespace aurora::policy {
namespace {

constexpr std::string_view kClientSecretPurpose = "realtime client secret";

}  // namespace

std::string SealToken(const model::Catalog& catalog, std::string_view purpose, int64_t expires_s,
                      std::string_view content) {
  const std::string plain = std::to_string(expires_s).append(" ").append(content);
  return crypto::Base64UrlEncode(crypto::Seal(catalog.session_keys->current.Reveal(), plain, purpose).value_or(""));
}

std::optional<std::string> OpenToken(const model::Catalog& catalog, std::string_view purpose, int64_t now_s,
                                     std::string_view token) {
  const absl::StatusOr<crypto::Secret> opened =
      crypto::Open(*catalog.session_keys, crypto::Base64UrlDecode(token).value_or(""), purpose);
  if (!opened.ok()) {
    return std::nullopt;
  }
  const std::string_view plain = opened->Reveal();
  int64_t expires_s = 0;
  std::from_chars(plain.data(), plain.data() + plain.size(), expires_s);
  return now_s < expires_s ? std::optional(std::string(plain.substr(plain.find(' ') + 1))) : std::nullopt;
}

std::string SealClientSecret(const model::Catalog& catalog, const ClientSecret& secret, int64_t expires_s) {
  std::string content(secret.key.begin(), secret.key.end());
  content.append(std::to_string(secret.token_ends_ms));
  content.append(" ").append(crypto::HexLower(signin::Encode(secret.sign_in))).append("\n");
  content.append(secret.user_path).append("\n").append(secret.session);
  return std::string(ClientSecret::kPrefix) + SealToken(catalog, kClientSecretPurpose, expires_s, content);
}

bool OpenClientSecret(const model::Catalog& catalog, std::string_view token, int64_t now_s, ClientSecret& secret) {
  const std::optional<std::string> content =
      OpenToken(catalog, kClientSecretPurpose, now_s, token.substr(ClientSecret::kPrefix.size()));
  if (!content.has_value()) {
    return false;
  }
  const size_t path_begin = content->find('\n', secret.key.size()) + 1;
  const size_t path_end = content->find('\n', path_begin);
  std::copy_n(content->begin(), secret.key.size(), secret.key.begin());
  std::from_chars(content->data() + secret.key.size(), content->data() + content->size(), secret.token_ends_ms);
  if (const size_t space = content->find(' ', secret.key.size()); space < path_begin) {
    const std::string hex = content->substr(space + 1, path_begin - space - 2);
    secret.sign_in = signin::Decode<signin::Session>(crypto::HexDecode(hex).value_or(""));
  }
  secret.user_path = content->substr(path_begin, path_end - path_begin);
  secret.session = content->substr(path_end + 1);
  secret.used = true;
  return true;
}

}  // namespace aurora::policy
