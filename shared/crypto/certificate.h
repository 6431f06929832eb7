// X.509 certificates and signing requests with P-256 keys, all as PEM. Source: RFC 5280 and RFC 2986 through OpenSSL.
// Thread: stateless. Units: Unix seconds. Errors: InvalidArgument for input that does not parse or verify.
// Always: a certificate takes only the public key from a request, never its names or extensions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "shared/crypto/secret.h"

namespace aurora::crypto {

struct Authority {
  std::string certificate;
  Secret key;
};

struct Validity {
  int64_t issued_s = 0;  // The certificate is valid from an hour earlier, for clocks that are behind.
  int64_t end_s = 0;
};

struct Subject {
  std::string public_key;  // a SubjectPublicKeyInfo in DER
  std::string name;
  std::string alternative_names = {};  // in OpenSSL's syntax, such as "DNS:a,IP:127.0.0.1"
};

struct CertificateInfo {
  std::string public_key;
  Validity validity;
};

Secret NewPrivateKey();
absl::StatusOr<std::string> PublicKeyOf(const Secret& private_key);
// Returns the SHA-256 of a public key.
std::string KeyId(std::string_view public_key);

absl::StatusOr<std::string> NewSigningRequest(const Secret& private_key);
// Returns the public key of a request whose signature proves the possession of the private key.
absl::StatusOr<std::string> VerifySigningRequest(std::string_view request);

absl::StatusOr<Authority> NewAuthority(const std::string& name, Validity validity);
// Returns a certificate for servers and clients.
absl::StatusOr<std::string> SignCertificate(const Authority& authority, const Subject& subject, Validity validity);
// Checks that `ca` has signed the certificate. The caller judges the dates.
absl::StatusOr<CertificateInfo> VerifyCertificate(std::string_view certificate, std::string_view ca);

}  // namespace aurora::crypto
