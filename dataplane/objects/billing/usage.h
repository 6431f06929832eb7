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
bool AddUsage(const Pricing& pricing, const Object& object, dialect::Json holder, int64_t requests,
              std::vector<Usage>& all);

enum class ResultUsage : uint8_t { kAdded, kFailedRequest, kUnreadable };
// Adds the usage of one result of a batch, in any vendor's format, to `all`.
ResultUsage AddResult(const Pricing& pricing, const Object& batch, dialect::Json result, std::vector<Usage>& all);

// The usage of a fine-tuning job.
Usage UsageOfTraining(const Pricing& pricing, const Object& job, int64_t trained_tokens);

// Returns what a claim for `bill` charges from the line `from` on. A job whose usage cannot be read is charged its
// estimate, which is deducted if a client reads the usage later.
std::vector<Usage> UsageToCharge(const Bill& bill, uint64_t from);

// The entry for usage that the provider charges and the gateway cannot read.
Usage UnreadUsage(const Object& object, std::string_view why, const char* credential_id);
inline constexpr std::string_view kResultsLackUsage = "results of the job have no readable usage";

// The numbers of `tokens`, in an order that later versions only extend, because traffic.db keeps it.
std::vector<int64_t> CountsOf(const model::TokenCounts& tokens);
model::TokenCounts TokensOfCounts(std::vector<int64_t> counts);

// One entry for each model and one for unread usage, without the lines up to `billed_results`.
std::vector<Usage> SumByModel(const std::vector<Usage>& all, uint64_t billed_results);

// After a claim was declined because another read was charged first: the position from which `bill` is still to be
// charged. Absent: nothing of it is left.
std::optional<uint64_t> UnchargedFrom(const Bill& bill, const Registry& registry);

}  // namespace aurora::objects
