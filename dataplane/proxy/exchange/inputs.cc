#include "dataplane/proxy/exchange/inputs.h"

#include <vector>

#include "dataplane/proxy/exchange/advance_cost.h"
#include "dataplane/proxy/exchange/request/operation_rules.h"

namespace aurora::exchange {
namespace {

bool MayCost(const ClientRequest& request) {
  const settlement::Operation* const operation = request.operation();
  const bool is_free = operation != nullptr && operation->known && operation->free && !request.by_model();
  return request.metering() != routes::Metering::kFree && !is_free;
}

// Returns the name of the request's operation if its usage will be unknown, or else "".
std::string_view UnmeasurableOperation(const ClientRequest& request) {
  const settlement::Operation* const operation = request.operation();
  if (operation == nullptr || (OrdersVideo(*operation) && !request.model().empty())) {
    return {};
  }
  const bool lacks_usage = request.form() && AsksForPlainTranscript(request.rules(), request.body());
  return operation->unmetered || lacks_usage ? operation->name : std::string_view();
}

using BilledModels = std::vector<steps::StepSource::BilledModel>;

// A spent budget must still let its users read, cancel and delete what they have stored.
[[gnu::cold]] BilledModels GuardrailModelsOf(ClientSide& client, const Routing& routing) {
  if (client.request.metering() == routes::Metering::kFree && !client.request.by_model()) {
    return {};
  }
  return client.context().steps->BilledModelsOf(FilterInputOf(client, routing), *client.admission.snapshot());
}

}  // namespace

admission::RequestFacts FactsOf(const ClientSide& client) {
  const ClientRequest& request = client.request;
  return {.model = request.model(),
          .body = request.json(),
          .is_metered = request.metering() != routes::Metering::kFree,
          .may_cost = MayCost(request),
          .unmeasurable_operation = client.admission.needs_prices() ? UnmeasurableOperation(request) : ""};
}

steps::Request FilterInputOf(ClientSide& client, const Routing& routing, const routing::Candidate& target) {
  ClientRequest& request = client.request;
  const model::Provider& provider = client.catalog().providers[target.provider];
  const std::string_view of_job = routing.objects == nullptr ? "" : routing.objects->job_model();
  const bool reads_job = !of_job.empty() && request.rules().endpoint == model::Endpoint::kResponses;
  return {.body = request.body(),
          .model = request.model(),
          .route = &request.route(),
          .dialect = request.route().dialect,
          .key = &client.admission.key(),
          .provider = provider.name,
          .model_there = of_job.empty() ? routing::ModelName(client.catalog(), target, request.model()) : of_job,
          .dialect_there = provider.dialect,
          .known_route = &request.rules(),
          .offloads = client.context().options.offloads,
          .takes_edits = request.by_model() && !request.form(),
          .buffer = &request.buffer(),
          .read_target = request.method() == http::Method::kGet ? request.target() : "",
          .headers = request.headers(),
          .any_model = request.any_model() && !reads_job,
          .record = &client.record(),
          .is_personal = !client.admission.PersonalPath(client.record()).empty()};
}

admission::Demand DemandOf(ClientSide& client, Routing& routing, bool cached) {
  const ClientRequest& request = client.request;
  const bool is_opaque = request.metering() == routes::Metering::kOpaque;
  return {
      .target = routing.attempts.target(),
      .model = request.model(),
      .prompt_bytes = request.PromptBytes(),
      .metering = cached ? routes::Metering::kFree : request.metering(),
      .budgets = routing.budgets(),
      .route = &routing.attempts.mutable_route(),
      .output_max = request.max_tokens(),
      .whole_nano_usd = is_opaque ? WholeCostOf(client, routing) : std::nullopt,
      .guardrail_models = routing.filters.features().calls_model ? GuardrailModelsOf(client, routing) : BilledModels()};
}

}  // namespace aurora::exchange
