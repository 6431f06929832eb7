// TlsWiring: the certificates for clients and for other nodes. They are loaded again when their files change.
// Thread: the main thread; each loop gets contexts of its own. Errors: Load names the setting to change; a failed
// reload is logged, and the old certificate stays.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "dataplane/main/process_metrics.h"
#include "dataplane/main/workers.h"
#include "shared/config/config.h"

namespace aurora::server {

class TlsWiring {
 public:
  TlsWiring(const config::Config& config, const Workers& workers) : config_(config), workers_(workers) {}

  // Call this before the loops listen.
  absl::Status Load();
  // Call this each second.
  void Reload(ProcessMetrics& metrics);
  void ReportExpiry(ProcessMetrics& metrics) const;

 private:
  absl::Status LoadCertificate();
  absl::Status LoadPeerTls();
  void ReloadCertificate(ProcessMetrics& metrics);
  void ReloadPeerTls(ProcessMetrics& metrics);

  const config::Config& config_;
  const Workers& workers_;
  std::string certificate_stamp_;
  std::string peer_tls_stamp_;
  int64_t certificate_end_ = 0;  // Unix seconds; 0 = no TLS
  int64_t peer_certificate_end_ = 0;
};

}  // namespace aurora::server
