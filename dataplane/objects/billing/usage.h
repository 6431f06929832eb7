// The usage and the cost of a job, from what its provider reports. Thread: pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/objects/registry/ledger.h"

namespace aurora::objects {

// For a background response, Job::billed_results counts the output tokens that aborted reads have been charged.
inline int64_t PaidOutput(const Job& job) {
  return job.batch ? 0 : std::max(job.paid_output_tokens, static_cast<int64_t>(job.billed_results));
}

// Adds what `holder` reports in its member "usage" to `all`. `requests`: how many it is the sum of.
// False: it reports no tokens, or no model is known.
bool AddUsage(const Scope& scope, const Object& object, dialect::Json holder, int64_t requests,
              std::vector<Usage>& all);

// One entry for each model, without the lines up to `billed_results`.
std::vector<Usage> SumByModel(const std::vector<Usage>& all, uint64_t billed_results);

// After a claim was declined because another read was charged first: the position from which `bill` is still to be
// charged. Absent: nothing of it is left.
std::optional<uint64_t> UnchargedFrom(const Bill& bill, const Registry& registry);

}  // namespace aurora::objects
