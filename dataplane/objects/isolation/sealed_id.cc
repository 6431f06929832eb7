#include "dataplane/objects/isolation/sealed_id.h"

#include "shared/base/check.h"
#include "shared/crypto/aes_gcm.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::objects {
namespace {

constexpr size_t kCipherKeyBytes = 32;  // the rest of the secret makes the nonces

// "resp_" or "chatcmpl-". It stays readable, because clients tell kinds of objects apart by it.
std::string_view PrefixOf(std::string_view id) {
  constexpr size_t kPrefixBytesMax = 12;
  const size_t end = id.substr(0, kPrefixBytesMax).find_first_not_of("abcdefghijklmnopqrstuvwxyz");
  return end != std::string_view::npos && (id[end] == '_' || id[end] == '-') ? id.substr(0, end + 1) : "";
}

std::string_view CipherKey(const IdKey& key) {
  return std::string_view(key.secret).substr(0, kCipherKeyBytes);
}

}  // namespace

std::string SealId(const IdKey& key, std::string_view id, std::string_view owner) {
  const std::string prefix(PrefixOf(id));
  const std::string plain = std::string(owner) + '\0' + std::string(id.substr(prefix.size()));
  const crypto::Digest mac = crypto::HmacSha256(std::string_view(key.secret).substr(kCipherKeyBytes), prefix + plain);
  const std::string nonce(mac.begin(), mac.begin() + crypto::kGcmNonceBytes);
  const absl::StatusOr<std::string> sealed = crypto::AesGcmSeal(CipherKey(key), nonce, plain, prefix);
  AURORA_CHECK(sealed.ok());
  return prefix + std::string(kSealMark) + crypto::Base64UrlEncode(nonce + *sealed);
}

bool LooksSealed(std::string_view text) {
  return text.size() > crypto::kGcmNonceBytes + crypto::kGcmTagBytes && text.size() <= kSealedBytesMax &&
         text.substr(PrefixOf(text).size()).starts_with(kSealMark);
}

std::optional<OpenedId> OpenId(std::span<const IdKey> keys, std::string_view text) {
  const std::string prefix(PrefixOf(text));
  const std::optional<std::string> bytes =
      LooksSealed(text) ? crypto::Base64UrlDecode(text.substr(prefix.size() + kSealMark.size())) : std::nullopt;
  if (!bytes.has_value() || bytes->size() < crypto::kGcmNonceBytes) {
    return std::nullopt;
  }
  const std::string_view all = *bytes;
  for (const IdKey& key : keys) {
    const absl::StatusOr<std::string> plain = crypto::AesGcmOpen(CipherKey(key), all.substr(0, crypto::kGcmNonceBytes),
                                                                 all.substr(crypto::kGcmNonceBytes), prefix);
    if (plain.ok()) {
      const size_t end = plain->find('\0');
      return OpenedId{prefix + plain->substr(end + 1), plain->substr(0, end)};
    }
  }
  return std::nullopt;
}

}  // namespace aurora::objects
