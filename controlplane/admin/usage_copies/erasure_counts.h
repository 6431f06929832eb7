// Counts what an erasure would remove. Source: docs/reference/erasure.md. Thread: one at a time; the calls block.
// Errors: those of the log. Running out of time is none, and sets `is_partial`.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "aurora/v1/erasure.pb.h"
#include "controlplane/admin/usage/request_log.h"
#include "shared/erasure/selection.h"

namespace aurora::admin {

// Fills `counts` and `first_id` for a node's own log, within about 4 s.
absl::StatusOr<v1::ErasureProgress> CountErasedOnNode(const std::string& traffic_path,
                                                      const erasure::Selection& selection);
// Adds the requests of this log, but not their texts, and the ids of the nodes that have served them.
absl::Status CountErasedRequests(traffic::RequestLog& log, const erasure::Selection& selection,
                                 v1::ErasureCounts& counts, StringSet& node_ids);
void AddErasureCounts(const v1::ErasureCounts& part, v1::ErasureCounts& all);

}  // namespace aurora::admin
