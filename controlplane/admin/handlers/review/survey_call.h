// Has this node's data plane survey the access of keys. Source: docs/reference/access-review.md.
// Thread: a worker's, because it blocks. Errors: Unavailable without the data plane, which alone decides on access.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "aurora/v1/access.pb.h"
#include "controlplane/admin/usage/data_plane.h"
#include "shared/base/status.h"

namespace aurora::admin {

// A credential that has not been used for so long counts as unused.
inline constexpr int64_t kUnusedDays = 90;

inline absl::StatusOr<v1::AccessResult> CallSurvey(const config::Config& config, const v1::AccessQuery& query) {
  v1::DataPlaneCall call;
  call.set_list_access(query.SerializeAsString());
  const absl::StatusOr<std::string> bytes = traffic::CallDataPlane(config, call, Duration::Seconds(20));
  v1::AccessResult result;
  if (!bytes.ok() || !result.ParseFromString(*bytes)) {
    return Unavailable(absl::StrCat("the data plane of this node cannot review access: ",
                                    bytes.ok() ? "its response cannot be read" : bytes.status().message()));
  }
  return result;
}

}  // namespace aurora::admin
