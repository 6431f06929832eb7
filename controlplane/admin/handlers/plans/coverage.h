// Compares the requests that a plan or a rehearsal has read with the usage totals, which outlast nodes and their logs.
// Source: docs/reference/plans.md#missing-requests. Thread: any.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <google/protobuf/repeated_field.h>

#include "controlplane/admin/handlers/calls.h"

namespace aurora::admin {

// How many requests there were at most since some time. The totals count a former node's first hour in full.
struct RequestTotals {
  int64_t since_us = 0;
  std::string user_paths = {};
  int64_t requests = 0;
  std::optional<int64_t> since_whole_hour = {};  // It is read only if there is a bucket.
};

// Fills in the two counts.
void ReadRequestTotals(const Deps& deps, TrafficCalls& calls, const Caller& caller, RequestTotals totals,
                       const Reply<RequestTotals>& reply);
// Passes on the count for FindMissingRequests. If requests seem to be missing from `parts`, it subtracts those that
// the logs have in the first hour, but before the time range.
void NarrowRequestTotals(TrafficCalls& calls, const Caller& caller, const RequestTotals& totals,
                         const google::protobuf::RepeatedPtrField<std::string>& parts,
                         const std::function<void(const int64_t&)>& done);

struct MissingRequests {
  int64_t count = 0;
  std::string note;  // for the list `unknown`
};

// Returns nothing unless the missing share is material. `parts` has an encoded RecentTraffic for each node. Read the
// totals before the logs, so that a request which ends between the two readings is not taken for a missing one.
std::optional<MissingRequests> FindMissingRequests(int64_t in_totals,
                                                   const google::protobuf::RepeatedPtrField<std::string>& parts);

}  // namespace aurora::admin
