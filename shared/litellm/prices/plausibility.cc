#include "shared/litellm/prices/plausibility.h"

#include <algorithm>

#include "shared/litellm/prices/rates.h"

namespace aurora::litellm {
namespace {

// In US dollars, and several times the highest real price of each kind.
double HighestRate(const std::string& field, bool is_embedding) {
  if (field.ends_with("_per_mtok")) {
    return is_embedding && field == "input_per_mtok" ? 5 : 2000;
  }
  return field == "per_mchar" ? 2000 : 200;
}

std::string ImplausibleRateIn(const Json& rates, bool is_embedding) {
  for (const auto& rate : rates.items()) {
    const std::string& field = rate.key();
    if (field.contains("per_") && rate.value().is_number() && rate.value() > HighestRate(field, is_embedding)) {
      return field + " " + rate.value().dump();
    }
  }
  return "";
}

}  // namespace

std::string ImplausibleRateOf(const Json& model, const Json& price) {
  const bool is_embedding = MemberOf(model, "output_modalities") == Json::array({"embedding"});
  std::string rate = ImplausibleRateIn(price, is_embedding);
  for (const Json& tier : MemberOf(price, "tiers")) {
    rate = rate.empty() ? ImplausibleRateIn(tier, is_embedding) : rate;
  }
  return rate;
}

bool IsImplausible(const ModelChange& change) {
  constexpr double kFactor = 9.99;  // tenfold, with room for rounding
  if (!change.field.contains("per_") || !change.before.is_number() || change.before <= 0) {
    return false;
  }
  if (!change.after.is_number()) {
    return change.field == "input_per_mtok" || change.field == "output_per_mtok";
  }
  const double before = change.before.get<double>();
  const double after = change.after.get<double>();
  return std::max(before, after) > std::min(before, after) * kFactor;
}

}  // namespace aurora::litellm
