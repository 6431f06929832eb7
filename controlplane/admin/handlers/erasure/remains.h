// What an erasure leaves, and until when. Source: docs/reference/erasure.md#what-remains.
// Internal to controlplane/admin/handlers. Thread: pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "aurora/v1/erasure.pb.h"
#include "shared/config/config.h"

namespace aurora::admin {

// Names the nodes that have served erased requests and are no longer members, if there are any.
void AddFormerNodes(const std::set<std::string>& node_ids, v1::ErasureReport& report);
// Requires: the report has its person or request id, and the time of its last request, if there is one.
void AddRemains(const config::Storage& storage, int64_t now_s, v1::ErasureReport& report);

}  // namespace aurora::admin
