#include "controlplane/policy/kinds/loosening.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>
#include <string_view>

#include "aurora/v1/policy.pb.h"
#include "google/protobuf/util/message_differencer.h"

namespace aurora::kinds {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

enum class Looser : uint8_t {
  kNever,
  kIfChanged,
  kIfHigher,  // true is higher than false
  kIfLower,
  kIfHigherOrZero,  // 0 means none
  kIfAdded,         // to a list of texts
};

struct FieldDecision {
  std::string_view field;
  Looser looser;
  double if_unset = 0;
};

constexpr auto kFieldDecisions = std::to_array<FieldDecision>({
    // A row never changes its scope. It differs only from that of the default which the row replaces.
    {"BudgetSpec.scope", Looser::kNever},
    {"BudgetSpec.period", Looser::kIfChanged},
    {"BudgetSpec.limit_usd", Looser::kIfHigher},
    {"BudgetSpec.enabled", Looser::kIfLower},
    {"BudgetSpec.reject_unpriced", Looser::kIfLower},
    {"BudgetSpec.alert_percent", Looser::kIfHigherOrZero, 80},
    {"BudgetSpec.created_at", Looser::kNever},
    {"BudgetSpec.updated_at", Looser::kNever},
    {"ModelBudgetSpec.scope", Looser::kNever},
    {"ModelBudgetSpec.name", Looser::kIfChanged},
    {"ModelBudgetSpec.models", Looser::kIfChanged},  // the new counter lacks all spending without usage rows
    {"ModelBudgetSpec.period", Looser::kIfChanged},
    {"ModelBudgetSpec.limit_usd", Looser::kIfHigher},
    {"ModelBudgetSpec.alert_percent", Looser::kIfHigherOrZero, 80},
    {"ModelBudgetSpec.enabled", Looser::kIfLower},
    {"ModelBudgetSpec.created_at", Looser::kNever},
    {"ModelBudgetSpec.updated_at", Looser::kNever},
    {"CreditSpec.scope", Looser::kNever},
    {"CreditSpec.name", Looser::kIfChanged},
    {"CreditSpec.amount_usd", Looser::kIfHigher},
    {"CreditSpec.reason", Looser::kIfChanged},
    {"CreditSpec.period", Looser::kIfChanged},
    {"CreditSpec.model_budget", Looser::kIfChanged},
    {"CreditSpec.expires_at", Looser::kIfChanged},
    {"CreditSpec.created_at", Looser::kNever},
    {"CreditSpec.updated_at", Looser::kNever},
    {"SessionCapSpec.scope", Looser::kNever},
    {"SessionCapSpec.limit_usd", Looser::kIfHigherOrZero},
    {"SessionCapSpec.max_requests", Looser::kIfHigherOrZero},
    {"SessionCapSpec.header", Looser::kIfChanged},
    {"SessionCapSpec.require_session", Looser::kIfLower},
    {"SessionCapSpec.enabled", Looser::kIfLower},
    {"SessionCapSpec.created_at", Looser::kNever},
    {"SessionCapSpec.updated_at", Looser::kNever},
    {"RateLimitSpec.scope", Looser::kNever},
    {"RateLimitSpec.requests_per_minute", Looser::kIfHigherOrZero},
    {"RateLimitSpec.requests_per_day", Looser::kIfHigherOrZero},
    {"RateLimitSpec.tokens_per_minute", Looser::kIfHigherOrZero},
    {"RateLimitSpec.tokens_per_day", Looser::kIfHigherOrZero},
    {"RateLimitSpec.concurrent_requests", Looser::kIfHigherOrZero},
    {"RateLimitSpec.enabled", Looser::kIfLower},
    {"RateLimitSpec.created_at", Looser::kNever},
    {"RateLimitSpec.updated_at", Looser::kNever},
    // These reach beyond the team.
    {"AuthKeySpec.provider_admin", Looser::kIfHigher},
    {"AuthKeySpec.tools", Looser::kIfAdded},
    {"AuthKeySpec.priority", Looser::kIfHigher, v1::KEY_PRIORITY_NORMAL},
    // The team could create a key without these, and the rules of its path bind that key too.
    {"AuthKeySpec.allowed_providers", Looser::kNever},
    {"AuthKeySpec.allowed_models", Looser::kNever},
    {"AuthKeySpec.denied_models", Looser::kNever},
    {"AuthKeySpec.rate_limits", Looser::kNever},
    {"AuthKeySpec.expires_at", Looser::kNever},
    {"AuthKeySpec.secrets", Looser::kNever},
    // A person's path is below the key's.
    {"AuthKeySpec.person_header", Looser::kNever},
    {"AuthKeySpec.person_from_body", Looser::kNever},
    // The admin handlers compare these two with the caller's path and the reserved names.
    {"AuthKeySpec.user_path", Looser::kNever},
    {"AuthKeySpec.name", Looser::kNever},
    // No request depends on these.
    {"AuthKeySpec.description", Looser::kNever},
    {"AuthKeySpec.created_at", Looser::kNever},
    {"AuthKeySpec.updated_at", Looser::kNever},
});

const FieldDecision* DecisionFor(const FieldDescriptor& field) {
  const std::string name = std::string(field.containing_type()->name()) + "." + std::string(field.name());
  const auto* const found = std::ranges::find(kFieldDecisions, name, &FieldDecision::field);
  return found == kFieldDecisions.end() ? nullptr : found;
}

double LevelOf(const Message& spec, const FieldDescriptor* field, double if_unset) {
  const google::protobuf::Reflection& values = *spec.GetReflection();
  if (!values.HasField(spec, field)) {
    return if_unset;
  }
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return values.GetBool(spec, field) ? 1 : 0;
    case FieldDescriptor::CPPTYPE_ENUM:
      return values.GetEnumValue(spec, field);
    case FieldDescriptor::CPPTYPE_INT32:
      return values.GetInt32(spec, field);
    case FieldDescriptor::CPPTYPE_INT64:
      return static_cast<double>(values.GetInt64(spec, field));
    default:
      return values.GetDouble(spec, field);
  }
}

std::set<std::string> TextSetOf(const Message& spec, const FieldDescriptor* field) {
  std::set<std::string> texts;
  for (int i = 0; i < spec.GetReflection()->FieldSize(spec, field); ++i) {
    texts.insert(spec.GetReflection()->GetRepeatedString(spec, field, i));
  }
  return texts;
}

bool IsLooser(const Message& before, const Message& after, const FieldDescriptor* field) {
  const FieldDecision* const found = DecisionFor(*field);
  const FieldDecision decision = found == nullptr ? FieldDecision{"", Looser::kIfChanged} : *found;
  const auto level = [&](const Message& spec) { return LevelOf(spec, field, decision.if_unset); };
  switch (decision.looser) {
    case Looser::kNever:
      return false;
    case Looser::kIfHigher:
      return level(after) > level(before);
    case Looser::kIfLower:
      return level(after) < level(before);
    case Looser::kIfHigherOrZero:
      return level(before) != 0 && (level(after) == 0 || level(after) > level(before));
    case Looser::kIfAdded:
      return !std::ranges::includes(TextSetOf(before, field), TextSetOf(after, field));
    case Looser::kIfChanged:
      break;
  }
  return !google::protobuf::util::MessageDifferencer().CompareWithFields(before, after, {field}, {field});
}

}  // namespace

std::string LoosenedField(const Message& before, const Message& after) {
  const google::protobuf::Descriptor& spec = *before.GetDescriptor();
  for (int i = 0; i < spec.field_count(); ++i) {
    if (IsLooser(before, after, spec.field(i))) {
      return std::string(spec.field(i)->name());
    }
  }
  return "";
}

std::vector<std::string> UndecidedFields(const google::protobuf::Descriptor& spec) {
  std::vector<std::string> names;
  for (int i = 0; i < spec.field_count(); ++i) {
    if (DecisionFor(*spec.field(i)) == nullptr) {
      names.emplace_back(spec.field(i)->full_name());
    }
  }
  return names;
}

}  // namespace aurora::kinds
