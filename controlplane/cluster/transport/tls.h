// ControlTls: the credentials of the sync port, for both directions. Source: cluster.tls.{cert,key,ca}; gRPC 1.51's TLS
// credentials (experimental namespace) with its file watcher.
// Thread: any; shared. Errors: InvalidArgument names the setting.
// Always: with TLS both sides show a certificate and check the other's against `ca`. Names are not checked, because
// peers are dialled by the address they announce. So the CA should sign certificates for this cluster only.
// Files are read again every kTlsReload and apply to new connections. While a certificate does not match its key, the
// previous pair stays.
#pragma once

#include <memory>

#include "shared/base/status.h"
#include "shared/base/time.h"
#include "shared/config/config.h"

namespace grpc {
class ChannelCredentials;
class ServerCredentials;
}  // namespace grpc

namespace aurora::key_pair {
class CheckedPair;
}  // namespace aurora::key_pair

namespace aurora::streams {

inline constexpr Duration kTlsReload = Duration::Seconds(1);

class ControlTls {
 public:
  // Without `files.enabled()`: plain connections.
  static absl::StatusOr<std::shared_ptr<const ControlTls>> Load(const config::TlsFiles& files);

  const std::shared_ptr<grpc::ServerCredentials>& server() const { return server_; }
  const std::shared_ptr<grpc::ChannelCredentials>& client() const { return client_; }

 private:
  ControlTls() = default;
  std::shared_ptr<key_pair::CheckedPair> pair_;  // first, because the credentials read its file
  std::shared_ptr<grpc::ServerCredentials> server_;
  std::shared_ptr<grpc::ChannelCredentials> client_;
};

}  // namespace aurora::streams
