// Reads the request log page by page, and reports what a result from several nodes lacks. Thread: one.
#pragma once

#include "aurora/v1/admin.pb.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/session.h"

namespace aurora::ctl {

// Sets the bounds of latency and cost, and the order.
absl::Status SetRanking(const TrafficFlags& flags, int limit, v1::ListUsageRequest& request);
// Reads the first `limit` matching requests. A long search shows its progress on stderr. `all` gets the nodes that are
// missing from any page, because a node may fail between two.
grpc::Status ReadLog(Session& session, v1::ListUsageRequest request, int limit, v1::ListUsageResponse* all);
// Names the nodes that are missing, and those of which only an earlier state is known.
void WarnOfMissing(Session& session, const google::protobuf::RepeatedPtrField<v1::NodePart>& nodes);

}  // namespace aurora::ctl
