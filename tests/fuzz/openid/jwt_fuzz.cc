// JSON web tokens. The input is a header and claims, separated by a line feed. It is signed here, because claims are
// only read after the signature has been checked. Without that signature no input is accepted.
#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include <openssl/evp.h>

#include "shared/base/check.h"
#include "shared/crypto/encoding.h"
#include "shared/openid/jwt.h"

namespace {

using aurora::crypto::Base64UrlEncode;
namespace openid = aurora::openid;

constexpr int64_t kNowSeconds = 1'000'000;

class Issuer {
 public:
  Issuer() {
    const std::array<unsigned char, 32> seed = {};
    key_.reset(EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, seed.data(), seed.size()));
    std::string x(32, '\0');
    size_t size = x.size();
    AURORA_CHECK(EVP_PKEY_get_raw_public_key(key_.get(), reinterpret_cast<unsigned char*>(x.data()), &size) == 1);
    keys_ = openid::KeySet::Parse(R"({"keys":[{"kty":"OKP","crv":"Ed25519","kid":"k","x":")" + Base64UrlEncode(x) +
                                  R"("}]})");
    AURORA_CHECK(keys_.ok());
  }

  std::string Sign(const std::string& text) const {
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
    std::string signature(64, '\0');
    size_t size = signature.size();
    AURORA_CHECK(EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key_.get()) == 1);
    AURORA_CHECK(EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                                reinterpret_cast<const unsigned char*>(text.data()), text.size()) == 1);
    return Base64UrlEncode(signature);
  }

  absl::StatusOr<openid::Claims> Verify(std::string_view token) const {
    return openid::Verify(token, *keys_, {.issuer = "issuer", .audiences = {"aurora"}, .now_s = kNowSeconds});
  }

 private:
  std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key_{nullptr, &EVP_PKEY_free};
  absl::StatusOr<openid::KeySet> keys_;
};

void CheckClaims(const openid::Claims& claims, size_t input_bytes) {
  AURORA_CHECK(claims.Text("iss") == "issuer");
  AURORA_CHECK(claims.expires_s() > kNowSeconds - openid::kSkewSeconds);
  const std::vector<std::string> audiences = claims.Texts("aud");
  AURORA_CHECK(std::find(audiences.begin(), audiences.end(), "aurora") != audiences.end());
  size_t bytes = 0;
  for (const std::string& role : claims.Texts("realm_access.roles")) {
    bytes += role.size() + 1;
  }
  AURORA_CHECK(bytes <= input_bytes);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const Issuer kIssuer;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  AURORA_CHECK(!kIssuer.Verify(input).ok());
  const size_t line_end = std::min(input.find('\n'), size);
  const std::string text = Base64UrlEncode(input.substr(0, line_end)) + "." + Base64UrlEncode(input.substr(line_end));
  AURORA_CHECK(!kIssuer.Verify(text + ".").ok());
  if (const absl::StatusOr<openid::Claims> claims = kIssuer.Verify(text + "." + kIssuer.Sign(text)); claims.ok()) {
    CheckClaims(*claims, size);
  }
  return 0;
}
