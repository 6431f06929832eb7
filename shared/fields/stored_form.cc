#include "shared/fields/stored_form.h"

#include "aurora/v1/policy.pb.h"

namespace aurora::fields {
namespace {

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
  return entity.SerializeAsString();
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
