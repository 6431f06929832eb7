// The data plane's part of `aurora-ctl access`: a Survey of the callers that the control plane has chosen.
// Source: docs/reference/access-review.md. Thread: one that may block, never an event loop.
// Errors: DeadlineExceeded after kSurveyWithin, because a partial list would look like a complete one.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "aurora/v1/access.pb.h"
#include "dataplane/base/types/snapshot.h"
#include "shared/base/time.h"

namespace aurora::plan {

inline constexpr Duration kSurveyWithin = Duration::Seconds(15);

absl::StatusOr<v1::AccessResult> SurveyAccess(const std::shared_ptr<const model::Snapshot>& snapshot,
                                              const v1::AccessQuery& query, int64_t unix_s);

}  // namespace aurora::plan
