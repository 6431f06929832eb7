// Budgets that reject requests for models without a price. An estimate is not enough for them.
// Also whether a call of a tool costs, which depends only on its price.
#include <optional>
#include <string>

#include "dataplane/base/memory/arena.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/admission/other_models.h"
#include "dataplane/proxy/admission/trial.h"

namespace aurora::admission {
namespace {

// A model of the request that has no price at this provider. "": the request does not show which model it runs, and the
// provider has no price for all of its models.
std::optional<std::string_view> FindUnpriced(const model::Catalog& catalog, const model::Provider& provider,
                                             std::string_view asked, const OtherModels& others, int64_t unix_s) {
  const auto unpriced = [&](std::string_view name) {
    return model::IsUnpriced(catalog, provider, name, unix_s) ||
           model::IsEstimated(catalog, provider.name, name, unix_s);
  };
  if ((!others.readable || (asked.empty() && others.names.empty())) && unpriced("")) {
    return "";
  }
  if (!asked.empty() && unpriced(asked)) {
    return asked;
  }
  for (const std::string_view name : others.names) {
    // Google's clients write "models/NAME".
    if (unpriced(name) && (!name.starts_with("models/") || unpriced(name.substr(7)))) {
      return name;
    }
  }
  return std::nullopt;
}

Rejection NotPriced(const model::CountedLimit& budget, std::string_view provider, std::string_view model,
                    memory::Arena& arena) {
  const std::string_view what =
      model.empty() ? arena.Join({"This request does not name a model of provider '", provider, "' with a price"})
                    : arena.Join({"The model '", model.substr(0, 128), "' of provider '", provider, "' has no price"});
  return Forbidden(
      "model_not_priced",
      arena.Join({what, ", and the budget of ", budget.path == nullptr ? "this API key" : budget.path->c_str(),
                  " has reject_unpriced. An operator can store a price with aurora-ctl pricing set, or the base_model "
                  "of a deployment."}),
      "model");
}

Rejection OperationNotPriced(const model::CountedLimit& budget, std::string_view provider, std::string_view operation,
                             memory::Arena& arena) {
  return Forbidden("model_not_priced",
                   arena.Join({"The usage of this request cannot be measured, its operation has no price, and the ",
                               "budget of ", budget.path == nullptr ? "this API key" : budget.path->c_str(),
                               " has reject_unpriced. An operator can store a price with aurora-ctl pricing set ",
                               provider, "/", operation, " --per-request USD."}));
}

}  // namespace

Demand DemandOfToolCall(const model::Catalog& catalog, std::string_view server, const model::UsageRecord& record,
                        bool budgets) {
  const std::string_view tool = record.model.view();
  const bool priced = model::FindPrice(catalog.prices, server, tool, record.started_unix_us / 1'000'000) != nullptr;
  return {.target = {},
          .model = tool,
          .metering = priced ? routes::Metering::kEstimated : routes::Metering::kFree,
          .budgets = budgets,
          .server = server};
}

Rejected Admission::CheckPrices(routing::Route& route, const JsonBody& body, std::string_view asked,
                                const model::UsageRecord& record, Unpriced action, std::string_view operation) const {
  const std::string_view person = PersonOf(record).path;
  const model::CountedLimit* const budget =
      model::FindBudget(*snapshot_, key().id, person.empty() ? key().user_path : person, true);
  if (budget == nullptr) {
    return std::nullopt;
  }
  OtherModels others = FindOtherModels(body);
  others.names.erase(std::string(asked));
  others.names.erase("models/" + std::string(asked));
  const int64_t unix_s = environment_.unix_us / 1'000'000;
  const auto check = [&](const model::Provider& provider, std::string_view name) -> Rejected {
    const bool has_own_price = model::PriceOfOperation(catalog(), provider.name, operation, unix_s) != nullptr;
    if (has_own_price && name.empty() && others.names.empty()) {
      return std::nullopt;
    }
    if (!operation.empty() && !has_own_price && !model::CoversOperations(catalog(), provider.name, name, unix_s)) {
      return OperationNotPriced(*budget, provider.name, operation, *environment_.arena);
    }
    const std::optional<std::string_view> unpriced = FindUnpriced(catalog(), provider, name, others, unix_s);
    return unpriced ? NotPriced(*budget, provider.name, *unpriced, *environment_.arena) : Rejected();
  };

  Rejected first;
  routing::Route priced = route;
  priced.count = 0;
  for (uint32_t i = 0; i < route.count; ++i) {
    const model::Provider& provider = catalog().providers[route.candidates[i].provider];
    steps::Request target;
    target.key = &key();
    target.provider = provider.name;
    target.model_there = routing::ModelName(catalog(), route.candidates[i], asked);
    const Rejected unpriced = check(provider, target.model_there);
    if (!unpriced || (environment_.steps != nullptr && !WorkflowOf(target).budget)) {
      priced.candidates[priced.count++] = route.candidates[i];
    } else if (action == Unpriced::kReject) {
      return unpriced;
    } else if (!first) {
      first = unpriced;
    }
  }
  if (priced.count == 0 || priced.RoleAt(0) != model::TargetRole::kRegular) {
    return first;
  }

  route = priced;
  if (environment_.trial != nullptr) {
    environment_.trial->NoteRemoved(route, Removal::kNoPrice);
  }
  return std::nullopt;
}

}  // namespace aurora::admission
