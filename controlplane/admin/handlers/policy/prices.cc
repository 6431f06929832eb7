#include "controlplane/admin/handlers/policy/prices.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/catalog_lookup.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/store/values.h"
#include "shared/catalog/catalog.h"
#include "shared/fields/stored_form.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// The names of the fields that the price sets, without an input or output rate of 0.
std::vector<std::string> RatesNamedIn(const v1::PricingSpec& price) {
  std::vector<const google::protobuf::FieldDescriptor*> stated;
  v1::PricingSpec::GetReflection()->ListFields(price, &stated);
  std::vector<std::string> names;
  for (const google::protobuf::FieldDescriptor* field : stated) {
    const std::string name(field->name());
    const bool is_free = (name == "input_per_mtok" && price.input_per_mtok() == 0) ||
                         (name == "output_per_mtok" && price.output_per_mtok() == 0);
    if (!is_free && (name.contains("per_") || name == "tiers")) {
      names.push_back(name);
    }
  }
  return names;
}

// Null: the catalog has no price for any of them.
const v1::PricingSpec* LatestListedPrice(const std::vector<v1::CatalogMatch>& matches) {
  for (const v1::CatalogMatch& match : matches) {
    if (!match.model().prices().empty()) {
      return &*match.model().prices().rbegin();
    }
  }
  return nullptr;
}

std::vector<std::string> LackingRates(const v1::PricingSpec& price, const v1::PricingSpec& listed) {
  const std::vector<std::string> own = RatesNamedIn(price);
  std::vector<std::string> lacking = RatesNamedIn(listed);
  std::erase_if(lacking, [&own](const std::string& name) { return std::ranges::contains(own, name); });
  return lacking;
}

}  // namespace

absl::Status CheckOmittedRates(store::Reader& reader, OwnProviders providers, const v1::PricingSpec& price) {
  if (price.has_output_per_mtok() || fields::IsOnlyMultiplier(price)) {
    return absl::OkStatus();
  }
  const bool by_units =
      price.per_request() > 0 || price.has_per_image() || price.has_per_mchar() || price.has_per_audio_minute();
  if (by_units && price.input_per_mtok() == 0) {
    return absl::OkStatus();
  }

  AURORA_ASSIGN_OR_RETURN(const CatalogLookup lookup, CatalogLookup::Read(reader, providers));
  const std::vector<v1::CatalogMatch> matches = lookup.OfSelector(price.selector());
  const v1::PricingSpec* const listed = LatestListedPrice(matches);
  const bool has_ratio = listed != nullptr && price.input_per_mtok() > 0;
  const bool may_cost = listed != nullptr ? listed->output_per_mtok() > 0 : price.input_per_mtok() > 0;
  if (has_ratio || !may_cost) {
    return absl::OkStatus();
  }
  return kinds::Bad("output_per_mtok", absl::StrCat("is required, because the output of ", price.selector(),
                                                    " would be free; give 0 if it is, or only a multiplier for a "
                                                    "discount"));
}

void StateFreeRates(std::string_view earlier, v1::PricingSpec& price) {
  const bool has_tokens = price.input_per_mtok() > 0 || price.output_per_mtok() > 0;
  const bool is_older_form = !earlier.empty() && !fields::KeepsCatalogRatios(earlier);
  if (!fields::IsOnlyMultiplier(price) && (!has_tokens || is_older_form)) {
    price.set_input_per_mtok(price.input_per_mtok());
    price.set_output_per_mtok(price.output_per_mtok());
  }
}

absl::Status WarnOfIncompletePrices(store::Reader& reader, OwnProviders providers, std::vector<std::string>& warnings) {
  constexpr size_t kNamedMax = 5;

  // The rows of a selector are sorted by time, so a later version takes the place of an earlier one.
  std::map<std::string, v1::PricingSpec> older;
  AURORA_RETURN_IF_ERROR(
      store::VisitAllValues(reader, schema::kPricing, [&older](std::string_view /*id*/, std::string_view value) {
        v1::PricingSpec price;
        const bool parses = price.ParseFromString(std::string(value));
        const bool has_tokens = price.input_per_mtok() > 0 || price.output_per_mtok() > 0;
        if (parses && has_tokens && !fields::KeepsCatalogRatios(value)) {
          older[price.selector()] = price;
        } else {
          older.erase(price.selector());
        }
        return true;
      }));
  if (older.empty()) {
    return absl::OkStatus();
  }

  AURORA_ASSIGN_OR_RETURN(const CatalogLookup lookup, CatalogLookup::Read(reader, providers));
  std::vector<std::string> named;
  for (const auto& [selector, price] : older) {
    const std::vector<v1::CatalogMatch> matches = lookup.OfSelector(selector);
    const v1::PricingSpec* const listed = LatestListedPrice(matches);
    const std::vector<std::string> lacking = LackingRates(price, listed == nullptr ? price : *listed);
    if (lacking.empty()) {
      continue;
    }
    if (named.size() == kNamedMax) {
      named.emplace_back("and more");
      break;
    }
    named.push_back(absl::StrCat(selector, " (", absl::StrJoin(lacking, ", "), ")"));
  }
  if (!named.empty()) {
    warnings.push_back(absl::StrCat(
        "Incomplete prices: these were stored before 0.7.0 and lack rates that the catalog "
        "has: ",
        absl::StrJoin(named, "; "), "; store each again as MODEL@DATE, or delete it and store a multiplier"));
  }
  return absl::OkStatus();
}

absl::Status WarnOfOldCatalog(store::Reader& reader, int64_t now_s, v1::GetNodeStatusResponse& status) {
  constexpr int64_t kDayS = 86'400;
  const auto days_since = [now_s](std::string_view source) { return (now_s - catalog::DateOfSource(source)) / kDayS; };
  int64_t days = days_since(catalog::SourceOfBuiltIn());
  if (days > catalog::kFreshDays) {
    AURORA_RETURN_IF_ERROR(
        store::VisitAllValues(reader, schema::kCatalog, [&](std::string_view /*id*/, std::string_view value) {
          v1::CatalogSpec list;
          days = list.ParseFromString(std::string(value)) ? std::min(days, days_since(list.source())) : days;
          return true;
        }));
  }
  if (days > catalog::kFreshDays) {
    status.set_catalog_warning(
        absl::StrCat("the model catalog is ", days,
                     " days old, so its prices may be wrong; update it with aurora-ctl catalog import "
                     "https://raw.githubusercontent.com/BerriAI/litellm/main/model_prices_and_context_window.json"));
  }
  return absl::OkStatus();
}

}  // namespace aurora::admin
