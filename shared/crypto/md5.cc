#include "shared/crypto/md5.h"

#include <array>

#include <openssl/evp.h>

namespace aurora::crypto {

std::string Md5Of(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_md5(), nullptr) != 1) {
    return "";
  }
  return {digest.begin(), digest.begin() + size};
}

}  // namespace aurora::crypto
