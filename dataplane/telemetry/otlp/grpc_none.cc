#include "dataplane/telemetry/otlp/sender.h"

namespace aurora::otlp {

absl::StatusOr<std::unique_ptr<Sender>> MakeGrpcSender(const Collector&, Signal) {
  return absl::UnimplementedError("this build has no gRPC");
}

}  // namespace aurora::otlp
