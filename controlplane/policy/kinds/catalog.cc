// Catalog: what is known of a service's models: sizes, modalities, prices.
#include <set>
#include <string>
#include <string_view>

#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/rules.h"
#include "controlplane/policy/kinds/validate.h"
#include "shared/base/status.h"

namespace aurora::kinds {
namespace {

constexpr size_t kModelsMax = 5000;
constexpr size_t kPricesMax = 64;
constexpr size_t kWordsMax = 16;
constexpr size_t kWordBytesMax = 32;

template <class Words>
absl::Status CheckWords(const std::string& field, const Words& words) {
  AURORA_RETURN_IF_ERROR(CheckCount(field, words.size(), kWordsMax));
  for (int i = 0; i < words.size(); ++i) {
    AURORA_RETURN_IF_ERROR(CheckText(Indexed(field, i), words[i], kWordBytesMax));
  }
  return absl::OkStatus();
}

absl::Status CheckVersions(const std::string& field, const v1::CatalogModel& model) {
  AURORA_RETURN_IF_ERROR(CheckCount(field, model.prices_size(), kPricesMax));
  int64_t before = -1;
  for (int i = 0; i < model.prices_size(); ++i) {
    const v1::PricingSpec& price = model.prices(i);
    const std::string prefix = Indexed(field, i) + ".";
    if (!price.selector().empty()) {
      return Bad(prefix + "selector", "does not belong here; the price is that of the model");
    }
    const auto& from = price.effective_from();
    AURORA_RETURN_IF_ERROR(CheckTime(prefix + "effective_from", from.seconds(), from.nanos()));
    if (from.seconds() <= before) {
      return Bad(prefix + "effective_from", "is not later than that of the price before it");
    }
    before = from.seconds();
    AURORA_RETURN_IF_ERROR(ValidatePrices(prefix, price));
  }
  return absl::OkStatus();
}

absl::Status CheckModel(const std::string& prefix, const v1::CatalogModel& model) {
  if (model.id().empty()) {
    return Bad(prefix + "id", "is required");
  }
  AURORA_RETURN_IF_ERROR(CheckText(prefix + "id", model.id(), kPathBytesMax));
  AURORA_RETURN_IF_ERROR(CheckRange(prefix + "context_window", model.context_window(), 0, kTokensMax));
  AURORA_RETURN_IF_ERROR(CheckRange(prefix + "max_output_tokens", model.max_output_tokens(), 0, kTokensMax));
  AURORA_RETURN_IF_ERROR(CheckWords(prefix + "input_modalities", model.input_modalities()));
  AURORA_RETURN_IF_ERROR(CheckWords(prefix + "output_modalities", model.output_modalities()));
  AURORA_RETURN_IF_ERROR(CheckWords(prefix + "reasoning_levels", model.reasoning_levels()));
  return CheckVersions(prefix + "prices", model);
}

}  // namespace

absl::Status Validate(const v1::CatalogSpec& spec) {
  AURORA_RETURN_IF_ERROR(CheckSegment("name", spec.name()));
  AURORA_RETURN_IF_ERROR(CheckText("source", spec.source(), kDescriptionBytesMax));
  AURORA_RETURN_IF_ERROR(CheckCount("models", spec.models_size(), kModelsMax));
  std::set<std::string_view> seen;
  for (int i = 0; i < spec.models_size(); ++i) {
    const std::string prefix = Indexed("models", i) + ".";
    AURORA_RETURN_IF_ERROR(CheckModel(prefix, spec.models(i)));
    if (!seen.insert(spec.models(i).id()).second) {
      return Bad(prefix + "id", Quote(spec.models(i).id()) + " is listed twice");
    }
  }
  return absl::OkStatus();
}

absl::Status CatalogRules::Complete(std::string_view name, int64_t, Spec* spec) {
  return TakeName("name", name, spec->mutable_name());
}

}  // namespace aurora::kinds
