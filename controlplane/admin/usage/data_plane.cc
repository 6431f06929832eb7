#include "controlplane/admin/usage/data_plane.h"

#include "shared/base/status.h"
#include "shared/channel/blocking_call.h"

namespace aurora::traffic {

absl::StatusOr<std::string> CallDataPlane(const config::Config& config, const v1::DataPlaneCall& call,
                                          Duration within) {
  channel::Result result =
      channel::CallAndWait(config.storage.runtime_dir, channel::Service::kDataPlane, within, call.SerializeAsString());
  switch (result.status().code()) {
    case absl::StatusCode::kOk:
      return result;
    case absl::StatusCode::kUnavailable:
      return WithContext("the data plane of this node cannot be reached", result.status());
    case absl::StatusCode::kAborted:
    case absl::StatusCode::kDeadlineExceeded:
      return Unavailable("the data plane of this node does not respond");
    default:
      return WithContext("a call to the data plane failed", result.status());
  }
}

}  // namespace aurora::traffic
