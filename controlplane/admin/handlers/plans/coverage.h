// Compares the requests that a plan or a rehearsal has read with the usage totals, which outlast nodes and their logs.
// Source: docs/reference/plans.md#missing-requests. Thread: pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <google/protobuf/repeated_field.h>

namespace aurora::admin {

struct MissingRequests {
  int64_t count = 0;
  std::string note;  // for the list `unknown`
};

// Returns nothing unless the missing share is material. `parts` has an encoded RecentTraffic for each node. Read the
// totals before the logs, so that a request which ends between the two readings is not taken for a missing one.
std::optional<MissingRequests> FindMissingRequests(int64_t in_totals,
                                                   const google::protobuf::RepeatedPtrField<std::string>& parts);

}  // namespace aurora::admin
