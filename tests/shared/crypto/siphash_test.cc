#include "shared/crypto/siphash.h"

#include <random>
#include <vector>

#include <openssl/evp.h>

#include "tests/support/test.h"

namespace aurora::crypto {

TEST_CASE("SipHash128 gives what OpenSSL gives") {
  static_assert(std::endian::native == std::endian::little);
  std::mt19937_64 random(7);  // NOLINT: the same inputs each time
  for (std::vector<uint64_t> words; words.size() < 100; words.push_back(random())) {
    const SipHash128::Words key = {random(), random()};
    SipHash128 hash(key);
    for (const uint64_t word : words) {
      hash.Add(word);
    }
    SipHash128::Words expected{};
    const void* const written =
        EVP_Q_mac(nullptr, "SIPHASH", nullptr, nullptr, nullptr, key.data(), sizeof key,
                  reinterpret_cast<const uint8_t*>(words.data()), words.size() * sizeof(uint64_t),
                  reinterpret_cast<uint8_t*>(expected.data()), sizeof expected, nullptr);
    REQUIRE(written != nullptr);
    REQUIRE(hash.Finish() == expected);
  }
}

}  // namespace aurora::crypto
