#include "shared/tls/pinning.h"

#include <openssl/sha.h>
#include <openssl/ssl.h>

namespace aurora::tls {
namespace {

int VerifyPinnedKey(X509_STORE_CTX* check, void* wanted) {
  unsigned char* encoded = nullptr;
  const int size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(X509_STORE_CTX_get0_cert(check)), &encoded);
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  const bool hashed = size > 0 && SHA256(encoded, static_cast<size_t>(size),
                                         reinterpret_cast<unsigned char*>(digest.data())) != nullptr;
  OPENSSL_free(encoded);

  if (hashed && digest == *static_cast<const std::string*>(wanted)) {
    return 1;
  }
  X509_STORE_CTX_set_error(check, X509_V_ERR_APPLICATION_VERIFICATION);
  return 0;
}

}  // namespace

void TrustOnlyKey(ClientContext& context, std::string* sha256) {
  SSL_CTX_set_verify(context.raw(), SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_cert_verify_callback(context.raw(), VerifyPinnedKey, sha256);
}

bool IsOtherKey(const absl::Status& status) {
  const char* const verdict = X509_verify_cert_error_string(X509_V_ERR_APPLICATION_VERIFICATION);
  return Std(status.message()).find(verdict) != std::string_view::npos;
}

}  // namespace aurora::tls
