#include "shared/crypto/agreement.h"

#include "shared/crypto/encoding.h"
#include "shared/crypto/strength.h"
#include "tests/support/test.h"

namespace aurora::crypto {
namespace {

Secret KeyOf(std::string_view text) {
  return Secret(HexDecode(text).value());
}

TEST_CASE("two sides agree on the secret of RFC 7748 6.1") {
  const Secret alice = KeyOf("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a");
  const Secret bob = KeyOf("5dab087e624a8a4b79e17f8b83800ee66f3bb1292618b6fd1c2f8b27ff88e0eb");
  CHECK(HexLower(AgreementPublic(alice)) == "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a");
  CHECK(HexLower(AgreementPublic(bob)) == "de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f");
  constexpr std::string_view kShared = "4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742";
  CHECK(HexLower(Agree(alice, AgreementPublic(bob)).value().Reveal()) == kShared);
  CHECK(HexLower(Agree(bob, AgreementPublic(alice)).value().Reveal()) == kShared);
}

TEST_CASE("a public key that gives no secret is refused") {
  const Secret alice(std::string(32, 'a'));
  CHECK_FALSE(Agree(alice, "").has_value());
  CHECK_FALSE(Agree(alice, std::string(31, 'b')).has_value());
  CHECK_FALSE(Agree(alice, std::string(32, '\0')).has_value());
}

TEST_CASE("short, monotonous and common secrets are weak, random ones are not") {
  for (const std::string_view weak :
       {"", "sk-1234", "correct-horse", "aaaaaaaaaaaaaaaaaaaaaaaa", "0101010101010101010", "my-secret-master-key-2024",
        "CHANGE-ME-PLEASE-123", "sk-12345678901234567890", "0123456789abcdef0123456789abcdef"}) {
    CHECK_FALSE(WeakBecause(weak).empty());
  }
  for (const std::string_view good :
       {"9f86d081884c7d659a2feaa0c55ad015", "correct-horse-battery-staple", "kq3VxT0mWv8y2LpZ"}) {
    CHECK(WeakBecause(good).empty());
  }
}

}  // namespace
}  // namespace aurora::crypto
