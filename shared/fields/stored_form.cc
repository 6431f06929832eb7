#include "shared/fields/stored_form.h"

#include "aurora/v1/policy.pb.h"
#include "shared/fields/guardrail_types.h"

namespace aurora::fields {
namespace {

v1::GuardrailSpec SubstituteFor(const v1::GuardrailSpec& actual) {
  v1::GuardrailSpec substitute = actual;
  if (actual.action() == v1::GUARDRAIL_ACTION_MONITOR) {
    substitute.set_enabled(false);
  }
  if (!HasOriginalType(actual)) {
    substitute.set_type(v1::GUARDRAIL_TYPE_REGEX_BLOCK);
    substitute.set_direction(v1::GUARDRAIL_DIRECTION_BOTH);
    substitute.set_on_error(v1::GUARDRAIL_ON_ERROR_BLOCK);
    substitute.mutable_regex_block()->add_patterns("(?s).");
    substitute.mutable_regex_block()->set_message(
        "This guardrail needs Aurora 0.4.0. An administrator must upgrade this node or disable the guardrail");
  }
  return substitute;
}

std::string StoredPrice(const v1::PricingSpec& actual) {
  constexpr int64_t kNever = 253'370'764'800;  // the year 9999
  v1::PricingSpec substitute = actual;
  if (IsOnlyMultiplier(actual)) {
    substitute.mutable_effective_from()->set_seconds(kNever);
  }
  v1::PricingEnvelope envelope;
  envelope.set_actual(actual.SerializeAsString());
  return substitute.SerializeAsString() + envelope.SerializeAsString();
}

// Earlier versions did not store a rate of 0 for input or output.
std::string ActualPrice(std::string_view stored) {
  const auto size = static_cast<int>(stored.size());
  if (v1::PricingEnvelope envelope; envelope.ParseFromArray(stored.data(), size) && !envelope.actual().empty()) {
    return envelope.actual();
  }
  v1::PricingSpec price;
  if (!price.ParseFromArray(stored.data(), size)) {
    return std::string(stored);
  }
  price.set_input_per_mtok(price.input_per_mtok());
  price.set_output_per_mtok(price.output_per_mtok());
  return price.SerializeAsString();
}

}  // namespace

bool IsOnlyMultiplier(const v1::PricingSpec& price) {
  if (!price.has_multiplier()) {
    return false;
  }
  v1::PricingSpec rest = price;
  rest.clear_selector();
  rest.clear_effective_from();
  rest.clear_created_at();
  rest.clear_multiplier();
  return rest.ByteSizeLong() == 0;
}

bool KeepsCatalogRatios(std::string_view stored) {
  v1::PricingEnvelope envelope;
  return envelope.ParseFromArray(stored.data(), static_cast<int>(stored.size())) && !envelope.actual().empty();
}

std::string ToStoredForm(const google::protobuf::Message& entity) {
  if (const auto* const price = google::protobuf::DynamicCastToGenerated<v1::PricingSpec>(&entity)) {
    return StoredPrice(*price);
  }
  const auto* const guardrail = google::protobuf::DynamicCastToGenerated<v1::GuardrailSpec>(&entity);
  if (guardrail == nullptr || (HasOriginalType(*guardrail) && guardrail->action() != v1::GUARDRAIL_ACTION_MONITOR)) {
    return entity.SerializeAsString();
  }
  v1::GuardrailEnvelope envelope;
  envelope.set_actual(entity.SerializeAsString());
  return SubstituteFor(*guardrail).SerializeAsString() + envelope.SerializeAsString();
}

std::string FromStoredForm(std::string_view kind, std::string_view stored) {
  if (kind == "Pricing") {
    return ActualPrice(stored);
  }
  v1::GuardrailEnvelope envelope;
  const bool wrapped = kind == "Guardrail" && envelope.ParseFromArray(stored.data(), static_cast<int>(stored.size())) &&
                       !envelope.actual().empty();
  return wrapped ? envelope.actual() : std::string(stored);
}

}  // namespace aurora::fields
