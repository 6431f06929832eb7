// Budgets that count only some models. A request reserves from those of all its targets, so a retry, a fallback or a
// hedge needs no second admission. Source: docs/reference/limits.md#model-budgets.
#include "dataplane/proxy/admission/model_budgets.h"

#include <algorithm>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/base/types/deployments.h"
#include "dataplane/base/types/estimates.h"
#include "dataplane/limits/admission/budgets.h"

namespace aurora::admission {
namespace {

struct BilledModel {
  std::string_view provider;
  std::string_view name;  // "": the request does not show it, so it may be any
  const model::Model* listed = nullptr;
  bool paid_by_client = false;

  bool IsIn(const model::CountedLimit& budget) const {
    return !paid_by_client &&
           (name.empty() || budget.model_budget().empty() || charges::CountsModel(budget, provider, name));
  }
  const model::Price* PriceAt(const ExpectedPrices& prices) const {
    return prices.Of(listed == nullptr ? model::FactsOf(prices.catalog, provider, name) : listed->facts.get(), provider,
                     name);
  }
  bool CostsAt(const ExpectedPrices& prices) const {
    const model::Price* const price = PriceAt(prices);
    return !paid_by_client && price != nullptr && model::TypicalCost(*price) > 0;
  }
};

BilledModel BilledAt(const model::Catalog& catalog, const routing::Candidate& target, std::string_view asked) {
  return {catalog.providers[target.provider].name, routing::ModelName(catalog, target, asked),
          target.model == routing::kNoModel ? nullptr : &catalog.models[target.model],
          catalog.providers[target.provider].client_credential};
}

}  // namespace

const model::Price* ExpectedPrices::Of(const model::Facts* facts, std::string_view provider,
                                       std::string_view name) const {
  const model::Price* const price = model::PriceOf(catalog, facts, provider, name, unix_s);
  if ((price != nullptr && (facts == nullptr || facts->estimated_from.empty())) || name.empty()) [[likely]] {
    return price;
  }
  if (const std::string_view served = history.ModelOfDeployment(provider, name); !served.empty()) {
    if (const model::Facts* const named = model::FactsByResponse(catalog, provider, name, served); named != nullptr) {
      return model::PriceOf(catalog, named, provider, name, unix_s);
    }
  }
  return price != nullptr ? price : model::MedianPrice(catalog, provider, name, endpoint, unix_s);
}

const model::Price* FirstPriceOf(const ExpectedPrices& prices, const Demand& demand, const model::Price* otherwise) {
  for (const routing::Candidate& target : std::span(demand.route->candidates).first(demand.route->count)) {
    if (const BilledModel billed = BilledAt(prices.catalog, target, demand.model); billed.CostsAt(prices)) {
      return billed.PriceAt(prices);
    }
  }
  return otherwise;
}

void Admission::EstimateModels(const Demand& demand, charges::Hold& hold, const model::UsageRecord& record) const {
  const BilledModel first = demand.server.empty() ? BilledAt(catalog(), demand.target, demand.model)
                                                  : BilledModel{demand.server, demand.model};
  const uint32_t targets =
      demand.route == nullptr || demand.metering == routes::Metering::kFree ? 0 : demand.route->count;
  for (size_t i = 0; i < hold.limits.size(); ++i) {
    const model::CountedLimit& budget = *hold.limits[i];
    if (budget.model_budget().empty()) {
      continue;
    }
    int64_t& units = hold.bookings[i].units;
    units = first.IsIn(budget) ? units : 0;
    for (uint32_t next = 1; next < targets && units == 0; ++next) {
      if (const BilledModel other = BilledAt(catalog(), demand.route->candidates[next], demand.model);
          other.IsIn(budget)) {
        const model::Price* const price =
            other.PriceAt({catalog(), environment_.history, record.started_unix_us / 1'000'000, record.endpoint});
        units = std::max<int64_t>(environment_.charges->EstimateFor(hold, budget, price),
                                  demand.metering == routes::Metering::kOpaque ? 1 : 0);
      }
    }
  }
}

// The calls of guardrails are charged as they end, so their budgets only need to have something left.
void Admission::EstimateGuardrails(const Demand& demand, charges::Hold& hold, const model::UsageRecord& record) const {
  const ExpectedPrices prices{catalog(), environment_.history, record.started_unix_us / 1'000'000,
                              model::Endpoint::kChatCompletions};
  for (const steps::StepSource::BilledModel& called : demand.guardrail_models) {
    const BilledModel billed{called.provider, called.name};
    if (!billed.CostsAt(prices)) {
      continue;
    }
    for (size_t i = 0; i < hold.limits.size(); ++i) {
      if (hold.limits[i]->unit == model::LimitUnit::kMicroUsd && billed.IsIn(*hold.limits[i])) {
        charges::RequireUnspent(hold, i);
      }
    }
  }
}

// False: no other target can serve the request, and the route is unchanged.
bool Admission::DropTargets(Demand& demand, const model::CountedLimit& budget) const {
  if (demand.route == nullptr || budget.unit != model::LimitUnit::kMicroUsd) {
    return false;
  }
  // A free first target still serves.
  // An opaque request reserves something whatever its price, so none of its targets is free.
  const ExpectedPrices prices{catalog(), environment_.history, environment_.unix_us / 1'000'000};
  const BilledModel first = BilledAt(catalog(), demand.target, demand.model);
  const bool keeps_free =
      demand.metering != routes::Metering::kOpaque && !first.paid_by_client && !first.CostsAt(prices);
  routing::Route rest = *demand.route;
  rest.count = 0;
  for (const routing::Candidate& target : std::span(demand.route->candidates).first(demand.route->count)) {
    const BilledModel billed = BilledAt(catalog(), target, demand.model);
    if (!billed.IsIn(budget) || (keeps_free && !billed.CostsAt(prices))) {
      rest.candidates[rest.count++] = target;
    }
  }
  if (rest.count == 0 || rest.count == demand.route->count || rest.RoleAt(0) != model::TargetRole::kRegular) {
    return false;
  }
  *demand.route = rest;
  demand.target = rest.candidates[0];
  return true;
}

Rejected Admission::CheckModelBudgets(const routing::Route& route, const JsonBody& body, std::string_view asked,
                                      const model::UsageRecord& record) const {
  std::vector<const model::CountedLimit*> budgets;
  charges::ForEachShared(*snapshot_->shared_limits, key().id, record.user_path.view(),
                         [&](const model::CountedLimit& limit, std::string_view /*child*/) {
                           if (!limit.model_budget().empty()) {
                             budgets.push_back(&limit);
                           }
                         });
  if (budgets.empty() || asked.empty()) {
    return std::nullopt;
  }
  const OtherModels others = FindOtherModels(body);
  for (const routing::Candidate& target : std::span(route.candidates).first(route.count)) {
    const BilledModel billed = BilledAt(catalog(), target, asked);
    for (const model::CountedLimit* const budget : budgets) {
      const auto counted = [&](std::string_view name) {
        const std::string_view listed = ListedName(catalog().providers[target.provider], name);
        return name != asked && charges::CountsModel(*budget, billed.provider, listed);
      };
      if (!billed.paid_by_client && !billed.IsIn(*budget) &&
          (!others.readable || std::any_of(others.names.begin(), others.names.end(), counted))) {
        return Forbidden(
            "model_not_allowed",
            environment_.arena->Join({"This request may run a second model, which the budget '", budget->model_budget(),
                                      "' could not count. Call that model in a request of its own."}),
            "model");
      }
    }
  }
  return std::nullopt;
}

}  // namespace aurora::admission
