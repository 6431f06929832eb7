// JSON web key sets: a set has a bounded number of keys, and none of them accepts a token without a signature.
#include <cstdint>
#include <string>

#include "shared/base/check.h"
#include "shared/crypto/encoding.h"
#include "shared/openid/jwt.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using aurora::crypto::Base64UrlEncode;
  namespace openid = aurora::openid;
  const absl::StatusOr<openid::KeySet> keys = openid::KeySet::Parse({reinterpret_cast<const char*>(data), size});
  if (!keys.ok()) {
    return 0;
  }
  AURORA_CHECK(keys->size() >= 1 && keys->size() <= openid::kKeysMax);
  const openid::Expected expected{.issuer = "issuer", .audiences = {"aurora"}, .now_s = 0};
  const std::string claims = "." + Base64UrlEncode(R"({"iss":"issuer","aud":"aurora","exp":100})") + ".";
  for (const std::string algorithm : {"none", "HS256", "RS256", "PS256", "ES256", "EdDSA"}) {
    const std::string token = Base64UrlEncode(R"({"alg":")" + algorithm + R"("})") + claims;
    AURORA_CHECK(!openid::Verify(token, *keys, expected).ok());
  }
  return 0;
}
