#include "shared/crypto/certificate.h"

#include <memory>
#include <utility>
#include <vector>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "shared/base/check.h"
#include "shared/base/status.h"
#include "shared/crypto/random.h"
#include "shared/crypto/sha256.h"

namespace aurora::crypto {
namespace {

constexpr int64_t kBackdateSeconds = 3600;
constexpr size_t kCommonNameMax = 64;

struct FreeX509Part {
  void operator()(ASN1_TIME* p) const { ASN1_TIME_free(p); }
  void operator()(BIO* p) const { BIO_free(p); }
  void operator()(EVP_PKEY* p) const { EVP_PKEY_free(p); }
  void operator()(X509* p) const { X509_free(p); }
  void operator()(X509_EXTENSION* p) const { X509_EXTENSION_free(p); }
  void operator()(X509_REQ* p) const { X509_REQ_free(p); }
};
template <class T>
using X509Part = std::unique_ptr<T, FreeX509Part>;
using Extensions = std::vector<std::pair<int, std::string>>;

// An entry that stays in OpenSSL's error queue would fail the next TLS call of this thread.
absl::Status CertificateError(std::string_view message) {
  ERR_clear_error();
  return InvalidArgument(message);
}

template <class T>
X509Part<T> ReadPem(T* (*read)(BIO*, T**, pem_password_cb*, void*), std::string_view pem) {
  const X509Part<BIO> input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  const auto no_password = [](char*, int, int, void*) { return -1; };  // The default would prompt at the terminal.
  return X509Part<T>(input == nullptr ? nullptr : read(input.get(), nullptr, no_password, nullptr));
}

template <class Write>
std::string WrittenBy(const Write& write) {
  const X509Part<BIO> output(BIO_new(BIO_s_mem()));
  AURORA_CHECK(output != nullptr && write(output.get()) == 1);
  std::string bytes(BIO_ctrl_pending(output.get()), '\0');
  BIO_read(output.get(), bytes.data(), static_cast<int>(bytes.size()));
  return bytes;
}

absl::StatusOr<std::string> EncodePublicKey(const EVP_PKEY* key) {
  if (key == nullptr || i2d_PUBKEY(key, nullptr) <= 0) {
    return CertificateError("the key cannot be read");
  }
  return WrittenBy([key](BIO* out) { return i2d_PUBKEY_bio(out, key); });
}

int64_t UnixSecondsOf(const ASN1_TIME* time) {
  const X509Part<ASN1_TIME> epoch(ASN1_TIME_set(nullptr, 0));
  int days = 0;
  int seconds = 0;
  ASN1_TIME_diff(&days, &seconds, epoch.get(), time);
  return int64_t{days} * 86400 + seconds;
}

bool DescribeSubject(X509* certificate, const Subject& subject, Validity validity) {
  const auto* encoded = reinterpret_cast<const unsigned char*>(subject.public_key.data());
  const X509Part<EVP_PKEY> key(d2i_PUBKEY(nullptr, &encoded, static_cast<int>(subject.public_key.size())));
  const std::string name = subject.name.substr(0, kCommonNameMax);
  return key != nullptr && X509_set_version(certificate, X509_VERSION_3) == 1 &&
         ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), RandomU64() | 1U) == 1 &&
         ASN1_TIME_set(X509_getm_notBefore(certificate), validity.issued_s - kBackdateSeconds) != nullptr &&
         ASN1_TIME_set(X509_getm_notAfter(certificate), validity.end_s) != nullptr &&
         X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(name.c_str()), -1, -1, 0) == 1 &&
         X509_set_pubkey(certificate, key.get()) == 1;
}

// An authority that has no certificate yet signs its own.
absl::StatusOr<std::string> IssueWith(const Authority& authority, const Subject& subject, Validity validity,
                                      const Extensions& extensions) {
  const X509Part<X509> certificate(X509_new());
  if (certificate == nullptr || !DescribeSubject(certificate.get(), subject, validity)) {
    return CertificateError("cannot issue a certificate for " + subject.name);
  }

  const bool self_signed = authority.certificate.empty();
  const X509Part<X509> ca = self_signed ? nullptr : ReadPem(PEM_read_bio_X509, authority.certificate);
  X509* const issuer = self_signed ? certificate.get() : ca.get();
  const X509Part<EVP_PKEY> key = ReadPem(PEM_read_bio_PrivateKey, authority.key.Reveal());
  if (issuer == nullptr || key == nullptr || X509_check_private_key(issuer, key.get()) != 1) {
    return CertificateError("the CA's key does not match its certificate");
  }

  X509V3_CTX context{};
  X509V3_set_ctx(&context, issuer, certificate.get(), nullptr, nullptr, 0);
  for (const auto& [nid, value] : extensions) {
    const X509Part<X509_EXTENSION> extension(X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str()));
    if (extension == nullptr || X509_add_ext(certificate.get(), extension.get(), -1) != 1) {
      return CertificateError("cannot issue a certificate for " + subject.name + " with " + value);
    }
  }

  if (X509_set_issuer_name(certificate.get(), X509_get_subject_name(issuer)) != 1 ||
      X509_sign(certificate.get(), key.get(), EVP_sha256()) <= 0) {
    return CertificateError("cannot sign the certificate for " + subject.name);
  }
  return WrittenBy([&](BIO* out) { return PEM_write_bio_X509(out, certificate.get()); });
}

}  // namespace

Secret NewPrivateKey() {
  const X509Part<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  AURORA_CHECK(key != nullptr);
  std::string pem = WrittenBy(
      [&](BIO* out) { return PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr); });
  return Secret::Take(pem);
}

absl::StatusOr<std::string> PublicKeyOf(const Secret& private_key) {
  return EncodePublicKey(ReadPem(PEM_read_bio_PrivateKey, private_key.Reveal()).get());
}

std::string KeyId(std::string_view public_key) {
  const Digest digest = Sha256Of(public_key);
  return {digest.begin(), digest.end()};
}

absl::StatusOr<std::string> NewSigningRequest(const Secret& private_key) {
  const X509Part<EVP_PKEY> key = ReadPem(PEM_read_bio_PrivateKey, private_key.Reveal());
  const X509Part<X509_REQ> request(X509_REQ_new());
  if (key == nullptr || request == nullptr || X509_REQ_set_pubkey(request.get(), key.get()) != 1 ||
      X509_REQ_sign(request.get(), key.get(), EVP_sha256()) <= 0) {
    return CertificateError("the private key cannot be read");
  }
  return WrittenBy([&](BIO* out) { return PEM_write_bio_X509_REQ(out, request.get()); });
}

absl::StatusOr<std::string> VerifySigningRequest(std::string_view request) {
  const X509Part<X509_REQ> parsed = ReadPem(PEM_read_bio_X509_REQ, request);
  EVP_PKEY* const key = parsed == nullptr ? nullptr : X509_REQ_get0_pubkey(parsed.get());
  if (key == nullptr || X509_REQ_verify(parsed.get(), key) != 1) {
    return CertificateError("the signing request is not valid");
  }
  return EncodePublicKey(key);
}

absl::StatusOr<Authority> NewAuthority(const std::string& name, Validity validity) {
  Authority authority{"", NewPrivateKey()};
  AURORA_ASSIGN_OR_RETURN(const std::string public_key, PublicKeyOf(authority.key));
  const Extensions extensions = {{NID_basic_constraints, "critical,CA:TRUE"},
                                 {NID_key_usage, "critical,keyCertSign"},
                                 {NID_subject_key_identifier, "hash"}};
  AURORA_ASSIGN_OR_RETURN(authority.certificate, IssueWith(authority, {public_key, name}, validity, extensions));
  return authority;
}

absl::StatusOr<std::string> SignCertificate(const Authority& authority, const Subject& subject, Validity validity) {
  Extensions extensions = {{NID_basic_constraints, "critical,CA:FALSE"},
                           {NID_key_usage, "critical,digitalSignature"},
                           {NID_ext_key_usage, "serverAuth,clientAuth"},
                           {NID_authority_key_identifier, "keyid"}};
  if (!subject.alternative_names.empty()) {
    extensions.emplace_back(NID_subject_alt_name, subject.alternative_names);
  }
  return IssueWith(authority, subject, validity, extensions);
}

absl::StatusOr<CertificateInfo> VerifyCertificate(std::string_view certificate, std::string_view ca) {
  const X509Part<X509> parsed = ReadPem(PEM_read_bio_X509, certificate);
  const X509Part<X509> issuer = ReadPem(PEM_read_bio_X509, ca);
  if (parsed == nullptr || issuer == nullptr || X509_verify(parsed.get(), X509_get0_pubkey(issuer.get())) != 1) {
    return CertificateError("the certificate is not signed by the CA");
  }

  CertificateInfo info;
  AURORA_ASSIGN_OR_RETURN(info.public_key, EncodePublicKey(X509_get0_pubkey(parsed.get())));
  info.validity.issued_s = UnixSecondsOf(X509_get0_notBefore(parsed.get())) + kBackdateSeconds;
  info.validity.end_s = UnixSecondsOf(X509_get0_notAfter(parsed.get()));
  return info;
}

}  // namespace aurora::crypto
