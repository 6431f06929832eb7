#include "shared/signin/tokens.h"

#include <algorithm>

#include "shared/base/status.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::signin {
namespace {

crypto::Secret DerivedKey(const crypto::Secret& key, std::string_view purpose) {
  const crypto::Digest digest = crypto::HmacSha256(key.Reveal(), purpose);
  return key.empty() ? crypto::Secret() : crypto::Secret(std::string(digest.begin(), digest.end()));
}

}  // namespace

std::string_view PrefixOf(TokenType type) {
  switch (type) {
    case TokenType::kAccess:
      return "aurora_at_";
    case TokenType::kPersonalKey:
      return "aurora_pk_";
    case TokenType::kRefresh:
      return "aurora_rt_";
    case TokenType::kCode:
      return "aurora_ac_";
    case TokenType::kDeviceCode:
      return "aurora_dc_";
    case TokenType::kState:
      return "aurora_st_";
    case TokenType::kClientId:
      return "aurora_id_";
    case TokenType::kPeerMessage:
      return "aurora_pm_";
  }
  return "";
}

bool IsBearerToken(std::string_view token) {
  return !token.empty() && std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; });
}

Sealer::Sealer(const crypto::SealKeys& keys, const std::string& public_url, const std::string& issuer) {
  for (size_t i = 0; i < keys_.size(); ++i) {
    const std::string purpose = Encode(std::string(PrefixOf(static_cast<TokenType>(i))), public_url, issuer);
    keys_[i] = {DerivedKey(keys.current, purpose), DerivedKey(keys.previous, purpose)};
  }
}

std::string Sealer::SealBytes(TokenType type, std::string_view bytes) const {
  const crypto::Secret& key = keys_[static_cast<size_t>(type)].current;
  return std::string(PrefixOf(type)) + crypto::Base64UrlEncode(crypto::Seal(key.Reveal(), bytes, "").value_or(""));
}

absl::StatusOr<crypto::Secret> Sealer::OpenBytes(TokenType type, std::string_view token) const {
  if (!token.starts_with(PrefixOf(type))) {
    return InvalidArgument("it is of another type");
  }
  token.remove_prefix(PrefixOf(type).size());
  return crypto::Open(keys_[static_cast<size_t>(type)], crypto::Base64UrlDecode(token).value_or(""), "");
}

std::optional<Access> Sealer::OpenAccess(std::string_view token) const {
  const bool personal = token.starts_with(PrefixOf(TokenType::kPersonalKey));
  return Open<Access>(personal ? TokenType::kPersonalKey : TokenType::kAccess, token);
}

}  // namespace aurora::signin
