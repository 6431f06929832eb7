#include "dataplane/proxy/explain/models.h"

#include <map>
#include <set>
#include <string_view>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/types/aliases.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/base/types/unlisted.h"

namespace aurora::explain {
namespace {

// By the text of a target: "provider/model" or "model".
using AliasesByTarget = std::map<std::string_view, std::set<std::string_view>>;

std::string UsdPerMillion(int64_t pico_usd_per_token) {
  const std::string fraction = std::to_string(pico_usd_per_token % 1'000'000);
  return std::to_string(pico_usd_per_token / 1'000'000) + "." + std::string(6 - fraction.size(), '0') + fraction;
}

void WriteServed(const model::Catalog& catalog, const model::Model& model, const AliasesByTarget& aliases,
                 int64_t unix_s, dialect::JsonWriter& writer) {
  memory::Arena arena;
  const std::string& provider = catalog.providers[model.provider_index].name;
  const std::string id = provider + "/" + model.id;
  writer.Object().Text("id", dialect::Escape(id, arena)).Text("provider", dialect::Escape(provider, arena));
  writer.Text("model", dialect::Escape(model.id, arena)).Text("source", model.registered ? "stored" : "provider");
  writer.Text("health", model.enabled ? "" : "disabled");
  writer.Number("context_window", model.facts == nullptr ? 0 : model.facts->context_window);
  if (const model::Price* price = model::PriceOf(catalog, model.facts.get(), provider, model.id, unix_s)) {
    writer.Raw("input_per_mtok", UsdPerMillion(price->rates.input));
    writer.Raw("output_per_mtok", UsdPerMillion(price->rates.output));
    const bool stored = model::FindPrice(catalog.prices, provider, model.id, unix_s) != nullptr;
    const bool estimated = model::IsEstimated(catalog, provider, model.id, unix_s);
    writer.Text("cost_source", stored ? "stored" : estimated ? "estimate" : "catalog");
  }
  std::set<std::string_view> names;
  for (const std::string& target : {id, model.id}) {
    if (const auto found = aliases.find(target); found != aliases.end()) {
      names.insert(found->second.begin(), found->second.end());
    }
  }
  writer.Array("aliases");
  for (const std::string_view name : names) {
    writer.Text(dialect::Escape(name, arena));
  }
  writer.EndArray().EndObject();
}

}  // namespace

std::string ServedModels(const model::Catalog& catalog, int64_t unix_s) {
  AliasesByTarget aliases;
  model::ForEachAliasAndRule(catalog, [&aliases](const model::Alias& alias) {
    for (const model::AliasTarget& target : alias.targets) {
      aliases[target.model].insert(alias.name);
    }
  });
  std::string out;
  dialect::JsonWriter writer(out);
  writer.Object().Array("models");
  for (const model::Model& model : catalog.models) {
    if (!model::IsPlaceholder(model)) {
      WriteServed(catalog, model, aliases, unix_s, writer);
    }
  }
  writer.EndArray().EndObject();
  return out;
}

}  // namespace aurora::explain
