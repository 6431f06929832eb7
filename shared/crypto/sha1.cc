#include "shared/crypto/sha1.h"

#include <openssl/sha.h>

namespace aurora::crypto {

std::string Sha1Of(std::string_view bytes) {
  std::string digest(SHA_DIGEST_LENGTH, '\0');
  SHA1(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
       reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

}  // namespace aurora::crypto
