// Reads the admin tokens, for the calls about people and access. Thread: the store's. Errors: those of the reader.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "controlplane/policy/store/reader.h"

namespace aurora::admin {

// All that are not revoked, without their last use.
absl::StatusOr<std::vector<v1::AdminToken>> ReadAdminTokens(store::Reader& reader);

}  // namespace aurora::admin
