#include "controlplane/policy/kinds/capacity.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/base/status.h"

namespace aurora::kinds {
namespace {

bool IsCapacityPattern(std::string_view pattern) {
  const size_t slash = pattern.find('/');
  return slash != std::string_view::npos && slash + 1 < pattern.size() && CheckPattern("", pattern).ok();
}

absl::Status CheckCapacityModels(const v1::CapacitySpec& spec) {
  if (spec.models().empty()) {
    return Bad("models", "at least one is required, such as openai/gpt-4o or anthropic/claude-sonnet-4*");
  }
  AURORA_RETURN_IF_ERROR(CheckCount("models", spec.models_size(), kListMax));
  std::set<std::string_view> seen;
  for (int i = 0; i < spec.models_size(); ++i) {
    const std::string& pattern = spec.models(i);
    if (!IsCapacityPattern(pattern)) {
      return Bad(Indexed("models", i), Quote(pattern) + " is not a provider's model; allowed are provider/model, " +
                                           "provider/prefix* and provider/*");
    }
    if (!seen.insert(pattern).second) {
      return Bad(Indexed("models", i), Quote(pattern) + " is listed twice");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckQuotas(const v1::CapacitySpec& spec) {
  constexpr int64_t kRateMax = 1'000'000'000'000;
  AURORA_RETURN_IF_ERROR(CheckRange("requests_per_minute", spec.requests_per_minute(), 0, kRateMax));
  AURORA_RETURN_IF_ERROR(CheckRange("tokens_per_minute", spec.tokens_per_minute(), 0, kRateMax));
  AURORA_RETURN_IF_ERROR(CheckRange("input_tokens_per_minute", spec.input_tokens_per_minute(), 0, kRateMax));
  AURORA_RETURN_IF_ERROR(CheckRange("output_tokens_per_minute", spec.output_tokens_per_minute(), 0, kRateMax));
  return CheckRange("concurrent_requests", spec.concurrent_requests(), 0, 1'000'000);
}

absl::Status CheckFactor(std::string_view field, double value, double min, double max) {
  return value >= min && value <= max
             ? absl::OkStatus()
             : Bad(field, absl::StrCat(value, " is out of range; allowed are ", min, " to ", max));
}

}  // namespace

absl::Status CapacityRules::Validate(const Spec& spec) {
  AURORA_RETURN_IF_ERROR(CheckSegment("name", spec.name()));
  AURORA_RETURN_IF_ERROR(CheckCapacityModels(spec));
  AURORA_RETURN_IF_ERROR(CheckQuotas(spec));
  AURORA_RETURN_IF_ERROR(CheckFactor("output_weight", spec.output_weight(), 0, 100));
  return spec.has_utilization() ? CheckFactor("utilization", spec.utilization(), 0.01, 1) : absl::OkStatus();
}

absl::Status CapacityRules::Complete(std::string_view name, int64_t /*now_s*/, Spec* spec) {
  return name.empty() ? absl::OkStatus() : TakeName("name", name, spec->mutable_name());
}

}  // namespace aurora::kinds
