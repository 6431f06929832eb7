// Catalog: what is known of a service's models: sizes, modalities, prices.
#include <string>
#include <string_view>

#include "controlplane/policy/kinds/declared.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/rules.h"
#include "controlplane/policy/kinds/validate.h"
#include "shared/base/status.h"

namespace aurora::kinds {
namespace {

absl::Status CheckVersions(const std::string& field, const v1::CatalogModel& model) {
  int64_t before = -1;
  for (int i = 0; i < model.prices_size(); ++i) {
    const v1::PricingSpec& price = model.prices(i);
    const std::string prefix = Indexed(field, i) + ".";
    if (!price.selector().empty()) {
      return Bad(prefix + "selector", "does not belong here; the price is that of the model");
    }
    if (price.has_multiplier() && !price.has_input_per_mtok()) {
      return Bad(prefix + "multiplier", "needs input_per_mtok here; for a discount, store a Pricing");
    }
    const auto& from = price.effective_from();
    if (from.seconds() <= before) {
      return Bad(prefix + "effective_from", "is not later than that of the price before it");
    }
    before = from.seconds();
    AURORA_RETURN_IF_ERROR(CheckTiers(prefix, price));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status Validate(const v1::CatalogSpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckDeclared(spec));
  for (int i = 0; i < spec.models_size(); ++i) {
    AURORA_RETURN_IF_ERROR(CheckVersions(Indexed("models", i) + ".prices", spec.models(i)));
  }
  return absl::OkStatus();
}

absl::Status CatalogRules::Complete(std::string_view name, int64_t, Spec* spec) {
  return TakeName("name", name, spec->mutable_name());
}

}  // namespace aurora::kinds
