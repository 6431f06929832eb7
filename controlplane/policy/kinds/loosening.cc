#include "controlplane/policy/kinds/loosening.h"

#include <algorithm>
#include <array>
#include <set>

#include "aurora/v1/policy.pb.h"
#include "google/protobuf/util/message_differencer.h"
#include "shared/base/model_pattern.h"
#include "shared/fields/values.h"

namespace aurora::kinds {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// Returns null for a field without a decision.
const fields::FieldRule* DecisionFor(const FieldDescriptor& field) {
  const fields::MessageRule* const message = fields::FindMessage(field.containing_type()->name());
  const fields::FieldRule* const rule = message == nullptr ? nullptr : fields::FindField(*message, field.name());
  return rule != nullptr && (rule->internal || rule->loosens != fields::Loosens::kUndecided) ? rule : nullptr;
}

double LevelOf(const Message& spec, const fields::FieldRule& field) {
  // Every write stores `enabled`. A value without it stands for a deleted limit.
  return fields::IsSet(spec, field) || field.name == "enabled"
             ? fields::NumberOf(spec, field)
             : fields::ParseNumber(spec, field, field.default_value).value_or(0);
}

std::set<std::string> TextSetOf(const Message& spec, const FieldDescriptor* field) {
  std::set<std::string> texts;
  for (int i = 0; i < spec.GetReflection()->FieldSize(spec, field); ++i) {
    texts.insert(spec.GetReflection()->GetRepeatedString(spec, field, i));
  }
  return texts;
}

// Returns true if `wide` matches every model or provider that `narrow` matches.
bool CoversPattern(std::string_view wide, std::string_view narrow) {
  const auto covers_name = [wide](std::string_view name) {
    const bool is_prefix = wide.ends_with('*') || wide.ends_with('/');
    return is_prefix ? name.starts_with(WithoutStar(wide)) : name == wide;
  };
  // "gpt-4o" stands for that model at every provider.
  const bool names_no_provider = !wide.contains('/');
  return covers_name(narrow) || (names_no_provider && covers_name(narrow.substr(narrow.find('/') + 1)));
}

template <class List>
bool CoversPatterns(const List& wide, const List& narrow) {
  return std::ranges::all_of(narrow, [&wide](const std::string& one) {
    return std::ranges::any_of(wide, [&one](const std::string& other) { return CoversPattern(other, one); });
  });
}

// Returns null if the field is absent.
template <class Value>
const Value* ValueOf(const Message& spec, const FieldDescriptor* field) {
  const google::protobuf::Reflection& reflection = *spec.GetReflection();
  return reflection.HasField(spec, field) ? static_cast<const Value*>(&reflection.GetMessage(spec, field)) : nullptr;
}

bool AllowsMore(const v1::StringList* before, const v1::StringList* after) {
  return before != nullptr && (after == nullptr || !CoversPatterns(before->values(), after->values()));
}

bool ExpiresLater(const google::protobuf::Timestamp* before, const google::protobuf::Timestamp* after) {
  return before != nullptr && (after == nullptr || after->seconds() > before->seconds());
}

bool IsLooser(const Message& before, const Message& after, const FieldDescriptor* field) {
  const fields::FieldRule* const rule = DecisionFor(*field);
  const auto level = [rule](const Message& spec) { return LevelOf(spec, *rule); };
  switch (rule == nullptr ? fields::Loosens::kIfChanged : rule->loosens) {
    case fields::Loosens::kUndecided:  // the node sets the field
    case fields::Loosens::kNever:
    case fields::Loosens::kNoEffect:
      return false;
    case fields::Loosens::kIfHigher:
      return level(after) > level(before);
    case fields::Loosens::kIfLower:
      return level(after) < level(before);
    case fields::Loosens::kIfHigherOrZero:
      if (rule->zero == fields::Zero::kHonoured) {
        return fields::IsSet(before, *rule) && (!fields::IsSet(after, *rule) || level(after) > level(before));
      }
      return level(before) != 0 && (level(after) == 0 || level(after) > level(before));
    case fields::Loosens::kIfAdded:
      return !std::ranges::includes(TextSetOf(before, field), TextSetOf(after, field));
    case fields::Loosens::kIfWider:
      return AllowsMore(ValueOf<v1::StringList>(before, field), ValueOf<v1::StringList>(after, field));
    case fields::Loosens::kIfNarrower:
      return !CoversPatterns(TextSetOf(after, field), TextSetOf(before, field));
    case fields::Loosens::kIfLater:
      return ExpiresLater(ValueOf<google::protobuf::Timestamp>(before, field),
                          ValueOf<google::protobuf::Timestamp>(after, field));
    case fields::Loosens::kIfAnyPart:
      return !LoosenedField(before.GetReflection()->GetMessage(before, field),
                            after.GetReflection()->GetMessage(after, field))
                  .empty();
    case fields::Loosens::kIfChanged:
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

bool IsRestriction(const FieldDescriptor& field) {
  using enum fields::Loosens;
  const fields::FieldRule* const rule = DecisionFor(field);
  return rule != nullptr &&
         std::ranges::contains(std::array{kIfWider, kIfNarrower, kIfLater, kIfAnyPart}, rule->loosens);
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
