#include "dataplane/main/price_wiring.h"

#include <algorithm>
#include <ctime>
#include <memory>
#include <utility>
#include <vector>

#include "aurora/v1/spend.pb.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/base/types/deployments.h"
#include "dataplane/snapshot/builder/reprice_selection.h"
#include "shared/log/log.h"

namespace aurora::server {
namespace {

constexpr size_t kReportedMax = 1000;

// The body is an aurora.v1.RepriceUsageResponse.
std::string JsonOf(const metering::Repriced& r) {
  const auto number = [](const char* name, int64_t value) {
    return "\"" + std::string(name) + "\":" + std::to_string(value);
  };
  return "{" + number("requests", r.requests) + "," + number("changed", r.changed) + "," +
         number("without_price", r.without_price) + "," + number("before_nano_usd", r.before_nano_usd) + "," +
         number("after_nano_usd", r.after_nano_usd) + ",\"next_page_token\":\"" +
         (r.next == 0 ? "" : std::to_string(r.next)) + "\"}";
}

// When a request for this model could first be priced; 0 = not until `now_s`.
int64_t FirstPriced(const model::Catalog& catalog, const model::Facts* facts, const model::Bill& bill, int64_t now_s) {
  const std::string provider = std::string(bill.provider) + "/";
  std::vector<const model::Versions*> all;
  all.reserve(5);
  for (const std::string& selector :
       {provider + std::string(bill.model), std::string(bill.model), provider, std::string("/")}) {
    const auto found = catalog.prices.find(selector);
    if (found != catalog.prices.end()) {
      all.push_back(&found->second);
    }
  }
  if (facts != nullptr && facts->estimated_from.empty()) {
    all.push_back(&facts->prices);
  }
  int64_t first = 0;
  for (const model::Versions* versions : all) {
    const auto priced = std::ranges::find(*versions, 0.0, &model::Price::multiplier);
    const int64_t from = priced == versions->end() ? 0 : priced->effective_from_s;
    if (priced != versions->end() && from <= now_s && (first == 0 || from < first)) {
      first = from;
    }
  }
  return first;
}

// The price in effect when the request began counts. If there was none, the first later one does: an operator who
// stores a missing price and then recalculates past costs means it for them too. It also replaces an estimate.
model::Charge Recalculate(const model::Catalog& catalog, model::Bill bill, int64_t now_s) {
  const model::Facts* const facts = model::FactsOfRequest(catalog, bill.provider, bill.model, bill.response_model);
  // A price that was stored for the operation since then applies too.
  if (const model::Price* own = model::PriceOfOperation(catalog, bill.provider, bill.operation, now_s);
      own != nullptr && model::PriceOfOperation(catalog, bill.provider, bill.operation, bill.began_s) == nullptr) {
    bill.began_s = own->effective_from_s;
  }
  const model::Charge then = model::ChargeOf(catalog, facts, bill);
  using enum model::CostSource;
  if (then.source != kNone && then.source != kEstimate && then.source != kSelfHosted) {
    return then;
  }
  bill.began_s = std::max(bill.began_s, FirstPriced(catalog, facts, bill, now_s));
  return model::ChargeOf(catalog, facts, bill);
}

// Charges a few made-up requests, so that multipliers, surcharges and estimates apply as they do to real ones.
void FillRates(const model::Catalog& catalog, int64_t now_s, v1::ModelRates::Model& rates) {
  constexpr int64_t kTokens = 10'000;
  const auto charge = [&](model::TokenCounts tokens) {
    tokens.input += 1;  // A request without tokens may be free.
    const model::Bill bill = {rates.provider(), rates.model(), rates.unix_s(), /*failed=*/false, &tokens};
    return Recalculate(catalog, bill, now_s);
  };
  const model::Charge base = charge({});
  const auto rate = [&](const model::TokenCounts& tokens) {
    return static_cast<double>(charge(tokens).nano_usd - base.nano_usd) / kTokens;
  };

  rates.set_is_priced(base.source != model::CostSource::kNone);
  rates.set_input(rate({.input = kTokens}));
  rates.set_output(rate({.output = kTokens}));
  rates.set_cache_read(rate({.input = kTokens, .cached_input = kTokens}));
  rates.set_cache_write(rate({.input = kTokens, .cache_creation_input = kTokens}));
  rates.set_cache_write_1h(
      rate({.input = kTokens, .cache_creation_input = kTokens, .cache_creation_1h_input = kTokens}));
}

}  // namespace

PriceWiring::PriceWiring(const PublishedSnapshots& snapshots, const MeteringWiring& metering,
                         limits::BudgetCorrector& budgets, ControlCalls& calls)
    : snapshots_(snapshots), metering_(metering), budgets_(budgets) {
  calls.Add(DataPlaneCall::kReprice, std::bind_front(&PriceWiring::ServeReprice, this));
  calls.Add(DataPlaneCall::kRepriceBatches, std::bind_front(&PriceWiring::ServeRepriceBatches, this));
  calls.Add(DataPlaneCall::kListRates, std::bind_front(&PriceWiring::ServeRates, this));
}

std::shared_ptr<const model::Snapshot> PriceWiring::SnapshotWithCatalog() const {
  std::shared_ptr<const model::Snapshot> snapshot = snapshots_.Latest();
  return snapshot == nullptr || snapshot->catalog == nullptr ? nullptr : snapshot;
}

void PriceWiring::SaveUnpriced() {
  if (const std::shared_ptr<const model::Snapshot> snapshot = SnapshotWithCatalog(); snapshot != nullptr) {
    if (auto models = unpriced_in_budgets_.TakeChange(*snapshot, metering_.NowUs())) {
      metering_.writer().SaveUnpriced(*std::move(models));
    }
  }
}

// A request raises at most one event. The price of its operation would cover its model too.
void PriceWiring::ReportUnpriced(const model::UsageRecord& record) {
  const bool unpriced = record.lacks_operation_price() || record.lacks_model_price() ||
                        (record.cost_source == model::CostSource::kEstimate && record.partly_priced);
  if (const std::shared_ptr<const model::Snapshot> snapshot = SnapshotWithCatalog(); snapshot && unpriced) {
    unpriced_in_budgets_.Note(*snapshot, record);
  }

  if (const std::optional<OperationEvents::Event> event = operations_.Note(record)) {
    log::Warn(event->message, {{"event", event->type}});
    metering_.writer().SaveEvent("warning", std::string(event->type), event->message);
  }
  if (!record.lacks_operation_price() && (unpriced || record.cost_source == model::CostSource::kEstimate)) {
    ReportModel(record);
  }
}

void PriceWiring::ReportModel(const model::UsageRecord& record) {
  const std::string name =
      "model " + std::string(record.model.view()) + " of provider " + std::string(record.provider.view());
  if (unpriced_.size() >= kReportedMax || !unpriced_.insert(name).second) {
    return;
  }

  const std::shared_ptr<const model::Catalog> catalog = snapshots_.Catalog();
  const std::string_view provider = record.provider.view();
  const model::Facts* const facts =
      catalog == nullptr ? nullptr
                         : model::FactsOfRequest(*catalog, provider, record.model.view(), record.response_model.view());
  const bool has_price = catalog != nullptr && model::PriceOf(*catalog, facts, provider, record.model.view(),
                                                              record.started_unix_us / 1'000'000) != nullptr;
  const bool has_relative = facts != nullptr && !facts->estimated_from.empty();

  std::string effect = "count 0";
  if (record.cost_source == model::CostSource::kEstimate && has_relative) {
    effect = "are estimated at that of " + facts->estimated_from;
  } else if (record.cost_source == model::CostSource::kEstimate) {
    effect = record.partly_priced ? "are charged an estimate"
                                  : "are estimated at that of " + std::string(model::kModelOfAgents);
  }
  const bool lacks_part = has_price && !has_relative;
  const std::string text = name + (lacks_part ? " has no price for what it reports" : " has no price") +
                           ", so its requests " + effect + "; store one with aurora-ctl pricing set" +
                           (has_price ? "" : ", or set self_hosted on a provider that is your own server");
  log::Warn(text, {{"event", "model_without_price"}});
  metering_.writer().SaveEvent("warning", "model_without_price", text);
}

void PriceWiring::ServeRates(const DataPlaneCall& call, const channel::Reply& reply) const {
  const std::shared_ptr<const model::Catalog> catalog = snapshots_.Catalog();
  v1::ModelRates rates;
  if (catalog == nullptr || !rates.ParseFromString(call.list_rates())) {
    reply(catalog == nullptr ? NoPolicyYet() : InvalidArgument("the list of models is malformed"));
    return;
  }
  for (v1::ModelRates::Model& model : *rates.mutable_models()) {
    FillRates(*catalog, std::time(nullptr), model);
  }
  reply(rates.SerializeAsString());
}

struct PriceWiring::Repricing {
  metering::RepriceRange range;
  metering::ChargeFunction charge;
  std::shared_ptr<std::vector<limits::CostChange>> changes;  // `range` collects them.
};

absl::StatusOr<PriceWiring::Repricing> PriceWiring::BeginRepricing(const DataPlaneCall::Reprice& asked) const {
  metering::RepriceRange range{asked.since_us(), asked.until_us(), asked.after_row()};
  if (range.since_us < 0 || range.until_us < 0 || range.after < 0) {
    return InvalidArgument("the range is malformed");
  }
  const std::shared_ptr<const model::Catalog> catalog = snapshots_.Catalog();
  if (catalog == nullptr) {
    return NoPolicyYet();
  }

  const std::vector<std::string> selectors(asked.selectors().begin(), asked.selectors().end());
  range.covers = [selection = snapshot::RepriceSelection(catalog, selectors)](const schema::UsageRow& row) mutable {
    return selection.Covers(row);
  };
  const auto changes = std::make_shared<std::vector<limits::CostChange>>();
  range.on_change = [changes, snapshot = snapshots_.Latest()](const metering::RepricedRequest& one) {
    if (!limits::IsExempt(*snapshot, one.user_path, one.provider, one.model)) {
      // Budgets round each request up.
      changes->push_back({std::string(one.auth_key_id), std::string(one.user_path), one.began_s,
                          (one.after_nano_usd + 999) / 1000 - (one.before_nano_usd + 999) / 1000,
                          std::string(one.provider), std::string(one.model)});
    }
  };
  const auto charge = [catalog, now_s = std::time(nullptr)](const model::Bill& bill) {
    return Recalculate(*catalog, bill, now_s);
  };
  return Repricing{std::move(range), charge, changes};
}

void PriceWiring::CorrectBudgets(std::vector<limits::CostChange> changes, const channel::Result& response,
                                 const channel::Reply& reply) const {
  if (changes.empty()) {
    reply(response);
    return;
  }
  budgets_.Reprice(snapshots_.Latest(), std::move(changes), [reply, response](const absl::Status& recorded) {
    reply(recorded.ok() || !response.ok() ? response : recorded);
  });
}

void PriceWiring::ServeReprice(const DataPlaneCall& call, const channel::Reply& reply) const {
  absl::StatusOr<Repricing> repricing = BeginRepricing(call.reprice());
  if (!repricing.ok()) {
    reply(repricing.status());
    return;
  }
  metering_.writer().Reprice(
      std::move(repricing->range), std::move(repricing->charge),
      [this, reply, changes = repricing->changes](const absl::StatusOr<metering::Repriced>& done) {
        CorrectBudgets(std::move(*changes), done.ok() ? channel::Result(JsonOf(*done)) : done.status(), reply);
      });
}

void PriceWiring::ServeRepriceBatches(const DataPlaneCall& call, const channel::Reply& reply) const {
  const DataPlaneCall::RepriceBatches& asked = call.reprice_batches();
  const absl::StatusOr<Repricing> repricing = BeginRepricing(asked.range());
  if (!repricing.ok()) {
    reply(repricing.status());
    return;
  }

  v1::RepricedBatches response;
  metering::Repriced counts;
  for (const std::string& batch : asked.batches()) {
    absl::StatusOr<std::string> priced = metering::RepriceBlob(batch, repricing->range, repricing->charge, counts);
    if (!priced.ok()) {
      reply(priced.status());
      return;
    }
    response.add_batches(*std::move(priced));
  }
  response.set_counts(JsonOf(counts));

  if (asked.corrects_budgets()) {
    CorrectBudgets(std::move(*repricing->changes), response.SerializeAsString(), reply);
  } else {
    reply(response.SerializeAsString());
  }
}

}  // namespace aurora::server
