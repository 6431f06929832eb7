#include "dataplane/proxy/settlement/guardrail_call.h"

#include <string>

#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/payload/token_estimate.h"
#include "dataplane/http/payload/usage.h"
#include "dataplane/proxy/settlement/settlement.h"

namespace aurora::settlement {
namespace {

// Returns false if the response reports no usage.
bool ReadUsageOfCall(std::string_view response, model::TokenCounts& tokens) {
  constexpr size_t kPadding = 64;  // The meter reads past the end.
  const std::string padded = std::string(response).append(kPadding, ' ');
  llm::UsageMeter meter;
  meter.WatchTier();
  meter.ReadWhole(std::string_view(padded).substr(0, response.size()), tokens);
  return meter.reported();
}

}  // namespace

model::UsageRecord ChargeModelCall(const Payer& payer, const steps::Call& call, std::string_view response) {
  Settlement settlement(payer.environment);
  settlement.Begin();
  model::UsageRecord& record = settlement.record();
  record.request_id = payer.request.request_id;
  record.auth_key_id = payer.request.auth_key_id;
  record.user_path = payer.request.user_path;
  record.names_person = payer.request.names_person;
  record.session = payer.request.session;
  record.client_program = payer.request.client_program;
  record.tags = payer.request.tags;
  record.term = payer.request.term;

  record.provider = call.server->name;
  record.provider_slot = call.server->slot;
  record.credential_id = call.server->credentials.empty() ? "" : call.server->credentials.front().lasting_id;
  record.model = call.billed_model;
  record.endpoint = model::Endpoint::kChatCompletions;
  record.status = 200;
  record.attempts = 1;
  record.metered = true;     // Budgets need its cost even if the request gets no row.
  record.superseded = true;  // It is no request of a client.

  Ending ending{.catalog = &payer.admission.catalog(),
                .metering = routes::Metering::kReported,
                .executed = true,
                .usage_reported = ReadUsageOfCall(response, record.tokens),
                .route = &routes::kChatCompletions};
  if (!ending.usage_reported) {
    settlement.Expect(call.request.size() / llm::kQuartersPerToken, /*output_max=*/0);
  }
  if (const std::string_view quoted = llm::FindMember(response, "model"); quoted.size() > 2) {
    ending.response_model = quoted.substr(1, quoted.size() - 2).substr(0, decltype(record.model)::kBytesMax);
  }
  settlement.Settle(ending);

  if (payer.admission.has_limits() && record.cost_nano_usd > 0) {
    model::UsageRecord only_cost = record;
    only_cost.tokens = {};
    payer.admission.Spend(only_cost, payer.budgets);
  }
  record.metered = payer.request.metered;
  record.attempts = 0;  // Rate limits count the rows with an attempt when they are rebuilt.
  return record;
}

}  // namespace aurora::settlement
