// Groups this node's requests of one hour for a plan or a rehearsal. Source: proto/aurora/v1/replay.proto.
// Thread: one that may block; its priority is lowered. Bounds: it reads the newest rows first, for at most
// kReadRecentWithin, into at most kRecentGroupsMax groups; the result says what is missing. Errors: those of UsageLog.
#pragma once

#include <cstddef>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "aurora/v1/replay.pb.h"
#include "controlplane/admin/sums/intervals.h"
#include "shared/base/time.h"
#include "shared/schema/usage_table.h"

namespace aurora::traffic {

inline constexpr Duration kReadRecentWithin = Duration::Seconds(2);
inline constexpr Duration kReadForOutageWithin = Duration::Seconds(5);
inline constexpr size_t kRecentGroupsMax = 100'000;

absl::StatusOr<v1::RecentTraffic> ReadRecentTraffic(const std::string& traffic_path,
                                                    const v1::RecentTrafficRequest& request);

// The ids of the rows that a request is about.
sums::Interval RecentIds(const v1::RecentTrafficRequest& request);
// As ReadRecentTraffic, for the rows that `scan` visits.
using RowScan = absl::FunctionRef<absl::Status(sums::Interval ids, bool newest_first, schema::UsageVisitor visit)>;
absl::StatusOr<v1::RecentTraffic> GroupRecentTraffic(RowScan scan, const v1::RecentTrafficRequest& request);

}  // namespace aurora::traffic
