#include "tools/kube-secrets/certificate.h"

#include <ctime>

#include "shared/base/status.h"
#include "shared/crypto/certificate.h"

namespace aurora::kube {

absl::StatusOr<PemFiles> IssueCertificate(const std::string& common_name, const std::vector<std::string>& dns_names,
                                          int days) {
  std::string names = "IP:127.0.0.1";
  for (const std::string& name : dns_names) {
    names += ",DNS:" + name;
  }
  const int64_t now_s = std::time(nullptr);
  const crypto::Validity validity{now_s, now_s + int64_t{days} * 86400};

  const crypto::Secret key = crypto::NewPrivateKey();
  AURORA_ASSIGN_OR_RETURN(const std::string public_key, crypto::PublicKeyOf(key));
  AURORA_ASSIGN_OR_RETURN(const crypto::Authority ca, crypto::NewAuthority(common_name + " nodes", validity));
  AURORA_ASSIGN_OR_RETURN(const std::string certificate,
                          crypto::SignCertificate(ca, {public_key, common_name, names}, validity));
  return PemFiles{ca.certificate, certificate, std::string(key.Reveal())};
}

}  // namespace aurora::kube
