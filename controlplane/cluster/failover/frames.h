// Converts election messages to and from frames of the Control stream. Source: proto/aurora/v1/sync.proto,
// controlplane/cluster/election/messages.h.
// Thread: pure. Bounds: FromProto checks all values and drops a frame that exceeds them. Always: FromProto(ToProto(m))
// == m.
#pragma once

#include <optional>

#include "aurora/v1/sync.pb.h"
#include "controlplane/cluster/election/messages.h"

namespace aurora::failover {

// The largest valid term or version. Both rise by one at a time. Larger values are corrupt; a node that adopted one
// could not count past it.
inline constexpr uint64_t kElectionNumberMax = uint64_t{1} << 62;

v1::ElectionFrame ToProto(const election::Message& message);
// Absent: a message kind of a later version, or a value out of bounds.
std::optional<election::Message> FromProto(const v1::ElectionFrame& frame);

}  // namespace aurora::failover
