// The batches between a leaf and its hub as bytes. Source: ClaimsFrame in proto/aurora/v1/limits.proto.
// Thread: stateless. Errors: bytes that are no valid batch decode to nothing. Always: decoded units are within 0 to
// quota::kUnitsMax.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "dataplane/limits/remote/messages.h"

namespace aurora::limits {

std::string EncodeBatch(const remote::Batch& batch);
std::optional<remote::Batch> DecodeBatch(std::string_view bytes);

}  // namespace aurora::limits
