// Reads the prices that an operator has set for deployments, and the discounts of services. All other prices are left
// to the model catalog.
#include <algorithm>
#include <cmath>

#include "shared/catalog/catalog.h"
#include "shared/litellm/draft.h"

namespace aurora::litellm {
namespace {

struct ImportedRate {
  const char* theirs;
  const char* ours;
  double factor = 1e6;  // how many of their units make one of ours
};
constexpr ImportedRate kImportedRates[] = {{"input_cost_per_token", "input_per_mtok"},
                                           {"output_cost_per_token", "output_per_mtok"},
                                           {"cache_read_input_token_cost", "cached_input_per_mtok"},
                                           {"cache_creation_input_token_cost", "cache_write_per_mtok"},
                                           {"cache_creation_input_token_cost_above_1hr", "cache_write_1h_per_mtok"},
                                           {"output_cost_per_reasoning_token", "reasoning_output_per_mtok"},
                                           {"input_cost_per_audio_token", "audio_input_per_mtok"},
                                           {"output_cost_per_audio_token", "audio_output_per_mtok"},
                                           {"cache_read_input_audio_token_cost", "cached_audio_input_per_mtok"},
                                           {"input_cost_per_image_token", "image_input_per_mtok"},
                                           {"output_cost_per_image_token", "image_output_per_mtok"},
                                           {"output_cost_per_image", "per_image", 1}};

// The deployment's model in Aurora's catalog, if it has a price there.
std::optional<v1::CatalogModel> ListedModelOf(const Deployment& d) {
  const std::string provider = d.target.substr(0, d.target.find('/'));
  const std::string_view type = provider::InfoOf(d.service->type).name;
  for (const catalog::Place& place : catalog::PlacesOf(provider, type, d.facts.value("base_model", d.model))) {
    if (std::optional<v1::CatalogModel> model = catalog::BuiltInModel(place.service, place.model)) {
      return model->prices().empty() ? std::nullopt : std::move(model);
    }
  }
  return std::nullopt;
}

// LiteLLM takes a rate that the operator has not set from its list, and counts it as 0 if the list lacks the model.
Json CompletedPriceOf(const Deployment& d) {
  Json price = d.price;
  if (price.size() == 1 && price.contains("per_image")) {
    return price;
  }

  const std::optional<v1::CatalogModel> model = ListedModelOf(d);
  const v1::PricingSpec listed = model.has_value() ? *model->prices().rbegin() : v1::PricingSpec();
  const bool embeds = d.entry["model_info"]["mode"].Text() == "embedding";
  if (!model.has_value() && (!price.contains("input_per_mtok") || (!embeds && !price.contains("output_per_mtok")))) {
    d.entry.Say(Severity::kProtection,
                "lacks input_cost_per_token or output_cost_per_token, so budgets count these "
                "tokens as free; complete its Pricing document");
  }
  price.emplace("input_per_mtok", listed.input_per_mtok());
  price.emplace("output_per_mtok", listed.output_per_mtok());

  // There, output_cost_per_token concerns only text, so its 0 does not make images free.
  const bool draws = model.has_value() && std::ranges::contains(model->output_modalities(), std::string("image"));
  if (draws && price["output_per_mtok"] == 0 && price["input_per_mtok"] > 0) {
    price.emplace("image_output_per_mtok",
                  listed.has_image_output_per_mtok() ? listed.image_output_per_mtok() : listed.output_per_mtok());
  }
  return price;
}

// The multipliers by the prefix of a service. A running proxy knows the discounts of both its file and its database.
std::map<std::string, double, std::less<>> ReadMultipliers(const Draft& draft) {
  std::map<std::string, double, std::less<>> multipliers;
  for (const Node& discounts : {draft.litellm_settings["cost_discount_config"], draft.sections.Object("discounts")}) {
    for (const Node& node : discounts.Members()) {
      const auto is_of_service = [&node](const Deployment& d) { return d.service->prefix == node.name(); };
      const std::optional<double> discount = node.Number();
      if (discount.has_value() && !(*discount >= 0 && *discount <= 0.99)) {
        node.Say(Severity::kChanged, "is not imported: a discount is 0 to 0.99; store a price of 0 for free use");
      } else if (discount.has_value() && std::ranges::none_of(draft.deployments, is_of_service)) {
        node.Say(Severity::kInfo, "is not imported: no deployment has this provider");
      } else if (discount.has_value()) {
        multipliers[node.name()] = std::round((1 - *discount) * 1e9) / 1e9;
      }
    }
  }
  std::erase_if(multipliers, [](const auto& one) { return one.second == 1; });
  return multipliers;
}

}  // namespace

void ReadPrice(Deployment& d) {
  for (const ImportedRate& rate : kImportedRates) {
    const Node node = d.ParamOrInfo(rate.theirs);
    if (const std::optional<double> usd = node.Number(); usd.has_value() && *usd >= 0 && *usd * rate.factor <= 1e6) {
      d.price[rate.ours] = std::round(*usd * rate.factor * 1e9) / 1e9;  // removes the error of the multiplication
    } else if (usd.has_value()) {
      node.Say(Severity::kProtection, "is not imported: a price is 0 to 1 USD per token");
    }
  }
}

void WritePrices(Draft& draft) {
  const auto multipliers = ReadMultipliers(draft);
  std::set<std::string> written;
  for (const Deployment& d : draft.deployments) {
    const auto multiplier = multipliers.find(d.service->prefix);
    const std::string provider = d.target.substr(0, d.target.find('/') + 1);
    if (multiplier != multipliers.end() && written.insert(provider).second) {
      draft.Add("Pricing", provider, Json::object({{"multiplier", multiplier->second}}));
    }
    if (d.price.empty() || !written.insert(d.target).second) {
      continue;
    }

    // In LiteLLM a discount also applies to the operator's own prices.
    Json price = CompletedPriceOf(d);
    if (multiplier != multipliers.end()) {
      price["multiplier"] = multiplier->second;
    }
    draft.Add("Pricing", d.target, std::move(price));
  }
}

}  // namespace aurora::litellm
