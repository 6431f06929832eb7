#include "dataplane/proxy/exchange/advance_cost.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <vector>

#include "dataplane/base/scan/scan.h"
#include "dataplane/base/types/deployments.h"
#include "dataplane/base/types/estimates.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/payload/token_estimate.h"
#include "dataplane/proxy/exchange/request/operation_rules.h"

namespace aurora::exchange {
namespace {

// These stand for a file that was not uploaded through this gateway, and for a request whose size is unknown.
constexpr int64_t kTokensOfUnknownFile = 100'000;
constexpr int64_t kTokensOfUnknownRequest = 1000;

// "": the request has its input in its body.
std::string_view InputFileOf(const ClientRequest& request) {
  for (const std::string_view member :
       {"input_file_id", "training_file", "batch.inputConfig.fileName", "batch.input_config.file_name"}) {
    if (const std::string_view quoted = llm::FindMember(request.body(), member); quoted.size() > 2) {
      const std::string_view name = quoted.substr(1, quoted.size() - 2);
      return name.substr(name.rfind('/') + 1);
    }
  }
  return {};
}

// Google's batch has one of these members for each request.
int64_t CountInlinedRequests(std::string_view body) {
  constexpr std::string_view kMember = R"("request")";
  int64_t count = 0;
  for (size_t at = scan::Find(body, kMember); at != scan::kNone; at = scan::Find(body, kMember, at + 1)) {
    ++count;
  }
  return count;
}

model::JobInput InputOfJob(const ClientSide& client, std::string_view provider) {
  const AccountRequest* const account = client.request.account_request();
  model::JobInput input;
  if (account != nullptr && account->input.requests > 0) {
    return account->input;
  }
  if (const std::string_view id = InputFileOf(client.request); id.empty()) {
    input.tokens = static_cast<int64_t>(client.request.PromptBytes() / llm::kQuartersPerToken);
    input.requests = CountInlinedRequests(client.request.body());
  } else if (const objects::ObjectPtr file = client.context().snapshot->objects->Find(provider, id); file != nullptr) {
    if (file->input.requests > 0) {
      return file->input;
    }
    input.tokens = file->input.tokens;
  }

  input.tokens = input.tokens > 0 ? input.tokens : kTokensOfUnknownFile;
  input.requests = input.requests > 0 ? input.requests : (input.tokens - 1) / kTokensOfUnknownRequest + 1;
  input.output_tokens_max = input.requests * model::JobInput::kNoOutputLimit;
  return input;
}

int64_t EpochsOf(std::string_view body) {
  constexpr int64_t kUsualEpochs = 3;  // The provider chooses about so many for "auto".
  constexpr int64_t kEpochsMax = 1000;
  for (const std::string_view member :
       {"hyperparameters.n_epochs", "method.supervised.hyperparameters.n_epochs", "method.dpo.hyperparameters.n_epochs",
        "method.reinforcement.hyperparameters.n_epochs"}) {
    const std::string_view digits = llm::FindMember(body, member);
    int64_t epochs = 0;
    std::from_chars(digits.begin(), digits.end(), epochs);
    if (epochs > 0) {
      return std::min(epochs, kEpochsMax);
    }
  }
  return kUsualEpochs;
}

model::Charge ChargeInAdvance(const ClientSide& client, const Routing& routing, std::string_view name,
                              const model::TokenCounts& tokens, std::string_view operation) {
  const model::Catalog& catalog = client.catalog();
  const std::string_view provider = catalog.providers[routing.attempts.target().provider].name;
  const std::string_view served = client.context().history.ModelOfDeployment(provider, name);
  return model::ChargeOf(catalog, name.empty() ? nullptr : model::FactsOfRequest(catalog, provider, name, served),
                         {.provider = provider,
                          .model = name,
                          .began_s = client.record().started_unix_us / 1'000'000,
                          .tokens = &tokens,
                          .operation = operation});
}

// One average request is priced, because the rates for long inputs depend on its size and not on that of the batch.
objects::JobEstimate EstimateBatch(const ClientSide& client, const Routing& routing, std::string_view name,
                                   const model::JobInput& input) {
  const model::Catalog& catalog = client.catalog();
  const std::string& provider = catalog.providers[routing.attempts.target().provider].name;
  const auto listed = catalog.model_by_qualified_name.find(provider + "/" + std::string(name));
  const model::Slot slot =
      listed == catalog.model_by_qualified_name.end() ? model::kNoSlot : catalog.models[listed->second].slot;
  const int64_t mean = client.context().history.OutputOf(slot, provider, name).Mean();

  const model::TokenCounts one{.input = (input.tokens + input.requests - 1) / input.requests,
                               .output = std::min(mean, input.output_tokens_max / input.requests),
                               .tier = model::ServiceTier::kBatch};
  const absl::int128 cost =
      absl::int128(ChargeInAdvance(client, routing, name, one, /*operation=*/"").nano_usd) * input.requests;
  return {std::string(name), input.tokens, one.output * input.requests,
          static_cast<int64_t>(std::min<absl::int128>(cost, model::kCostMax))};
}

std::string_view ModelOfFirstTarget(const ClientSide& client, const Routing& routing) {
  return routing::ModelName(client.catalog(), routing.attempts.target(), client.request.model());
}

}  // namespace

[[gnu::cold]] objects::JobEstimate EstimateJob(const ClientSide& client, const Routing& routing) {
  const model::JobInput input = InputOfJob(client, client.catalog().providers[routing.attempts.target().provider].name);
  if (routing.objects->starts_tuning()) {
    const model::TokenCounts trained{.input = input.tokens * EpochsOf(client.request.body())};
    const std::string_view name = ModelOfFirstTarget(client, routing);
    return {std::string(name), trained.input, 0,
            ChargeInAdvance(client, routing, name, trained, model::kTuningOperation).nano_usd};
  }

  const AccountRequest* const account = client.request.account_request();
  if (account == nullptr || account->models.empty()) {
    return EstimateBatch(client, routing, ModelOfFirstTarget(client, routing), input);
  }
  // The share of each model is unknown, so the most expensive one counts.
  objects::JobEstimate highest;
  for (const admission::AccountModel& model : account->models) {
    if (objects::JobEstimate estimate = EstimateBatch(client, routing, model.listed, input);
        estimate.nano_usd >= highest.nano_usd) {
      highest = std::move(estimate);
    }
  }
  return highest;
}

[[gnu::cold]] std::optional<int64_t> WholeCostOf(const ClientSide& client, const Routing& routing) {
  if (routing.objects != nullptr && routing.objects->estimate().nano_usd > 0) {
    return routing.objects->estimate().nano_usd;
  }
  const settlement::Operation* const operation = client.request.operation();
  if (operation == nullptr || !operation->unmetered || OrdersVideo(*operation)) {
    return std::nullopt;
  }
  const model::Charge charge =
      ChargeInAdvance(client, routing, ModelOfFirstTarget(client, routing), {}, operation->name);
  return charge.source == model::CostSource::kNone ? std::nullopt : std::optional(charge.nano_usd);
}

}  // namespace aurora::exchange
