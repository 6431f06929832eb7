#include "dataplane/objects/billing/status.h"

#include <algorithm>
#include <array>

#include "dataplane/objects/billing/usage.h"
#include "dataplane/objects/registry/object_json.h"

namespace aurora::objects {

bool HasFinished(dialect::Json status) {
  // The states in capitals are those of Mistral's fine-tuning jobs.
  constexpr auto kFinalStates = std::to_array<std::string_view>(
      {"completed", "incomplete", "failed", "cancelled", "expired", "budget_exceeded", "requires_action",
       "requires_continuation", "succeeded", "SUCCESS", "FAILED", "FAILED_VALIDATION", "CANCELLED"});
  if (status["done"].is_true() || status["metadata"]["state"].text() == "BATCH_STATE_SUCCEEDED") {
    return true;
  }
  return status["processing_status"].text() == "ended" || std::ranges::count(kFinalStates, status["status"].text()) > 0;
}

bool ServedNothing(dialect::Json status) {
  const dialect::Json counts = status["request_counts"];
  if (const dialect::Json served = counts["completed"] ? counts["completed"] : counts["succeeded"]) {
    return served.Int() == 0;
  }

  // Google omits a count that is 0.
  if (status["done"].is_true()) {
    const dialect::Json metadata = status["metadata"];
    const bool succeeded = !status["error"] && metadata["state"].text() != "BATCH_STATE_FAILED" &&
                           metadata["state"].text() != "BATCH_STATE_CANCELLED" &&
                           metadata["state"].text() != "BATCH_STATE_EXPIRED";
    return !succeeded && !metadata["batchStats"]["successfulRequestCount"];
  }
  return status["status"].text() == "failed";
}

std::optional<Bill> BillOfStatus(const Pricing& pricing, const ObjectPtr& job, dialect::Json status,
                                 model::Endpoint endpoint) {
  // Once some results are charged, the sum in the status would count them again.
  if (job->job->batch && job->job->billed_results > 0) {
    return std::nullopt;
  }

  Bill bill{.object = job, .last = true, .endpoint = endpoint};
  if (job->job->tuning) {
    // A job that has neither trained nor made a model is free.
    const std::string_view state = status["status"].text();
    if (const int64_t trained = status["trained_tokens"].Int().value_or(0); trained > 0) {
      bill.usage.push_back(UsageOfTraining(pricing, *job, trained));
    } else if (state == "succeeded" || state == "SUCCESS") {
      bill.usage.push_back(UsageOfTraining(pricing, *job, job->job->estimate.input_tokens));
    }
    return bill;
  }
  AddUsage(pricing, *job, status, status["request_counts"]["completed"].Int().value_or(1), bill.usage);
  bool unreadable = false;
  for (const std::string_view name : {"inlinedResponses", "inlinedEmbedContentResponses"}) {
    const dialect::Json inlined = OutputOfBatch(status)[name];
    for (const dialect::Json result : inlined.is_array() ? inlined : inlined["inlinedResponses"]) {
      unreadable = AddResult(pricing, *job, result, bill.usage) == ResultUsage::kUnreadable || unreadable;
    }
  }

  if (bill.usage.empty()) {
    const bool has_results =
        !IdIn(status["output_file_id"]).empty() || !IdIn(OutputOfBatch(status)["responsesFile"]).empty();
    return !has_results && job->job->batch && ServedNothing(status) ? std::optional(std::move(bill)) : std::nullopt;
  }
  if (unreadable) {
    bill.usage.push_back(UnreadUsage(*job, kResultsLackUsage, pricing.credential_id));
  }
  return bill;
}

}  // namespace aurora::objects
