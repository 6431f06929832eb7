#include "shared/protojson/zeros.h"

#include <map>
#include <utility>

#include <google/protobuf/message.h>

#include "absl/functional/function_ref.h"
#include "aurora/v1/admin.pb.h"
#include "shared/base/status.h"
#include "shared/fields/fields.h"
#include "shared/protojson/protojson.h"
#include "shared/protojson/typed.h"

namespace aurora::protojson {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using ZeroRules = std::map<const FieldDescriptor*, const fields::FieldRule*>;

void AddZeroRules(const Descriptor& type, const fields::MessageRule& message, ZeroRules& rules) {
  for (const fields::FieldRule& rule : message.fields) {
    const FieldDescriptor* const field = type.FindFieldByName(std::string(rule.name));
    if (field != nullptr && rule.zero != fields::Zero::kLiteral) {
      rules.emplace(field, &rule);
    } else if (field != nullptr && rule.message != nullptr) {
      AddZeroRules(*field->message_type(), *rule.message, rules);
    }
  }
}

// The API has messages of its own for some kinds, which are named after them.
ZeroRules AllZeroRules() {
  const google::protobuf::FileDescriptor& stored = *v1::AuthKeySpec::descriptor()->file();
  const google::protobuf::FileDescriptor& api = *v1::AuthKey::descriptor()->file();
  ZeroRules rules;
  for (int i = 0; i < stored.message_type_count(); ++i) {
    const fields::MessageRule* const message = fields::FindMessage(stored.message_type(i)->name());
    if (message == nullptr || message->kind.empty()) {
      continue;
    }
    AddZeroRules(*stored.message_type(i), *message, rules);
    if (const Descriptor* const shown = api.FindMessageTypeByName(std::string(message->kind)); shown != nullptr) {
      AddZeroRules(*shown, *message, rules);
    }
  }
  return rules;
}

const fields::FieldRule* ZeroRuleOf(const FieldDescriptor& field) {
  static const ZeroRules& kRules = *new ZeroRules(AllZeroRules());
  const auto found = kRules.find(&field);
  return found == kRules.end() ? nullptr : found->second;
}

bool IsWrittenZero(const nlohmann::ordered_json& value) {
  if (value.is_string()) {
    return ReadNumber(value.get_ref<const std::string&>()).value_or(1) == 0;
  }
  return value.is_number() && value.get<double>() == 0;
}

using VisitZero = absl::FunctionRef<void(const std::string& path, const FieldDescriptor&, nlohmann::ordered_json&)>;

// Skips what does not have the form of `type`, because FromJson reports that.
void VisitZeros(const Descriptor& type, const std::string& prefix, nlohmann::ordered_json& object, VisitZero visit) {
  for (int i = 0; object.is_object() && i < type.field_count(); ++i) {
    const FieldDescriptor& field = *type.field(i);
    const auto* const oneof = field.real_containing_oneof();
    const auto member = object.find(oneof == nullptr ? field.name() : oneof->name());
    if (member == object.end() ||
        (oneof != nullptr && object.value("type", nlohmann::ordered_json()) != field.name())) {
      continue;
    }

    const std::string path = prefix + member.key();
    if (field.message_type() == nullptr) {
      if (ZeroRuleOf(field) != nullptr && IsWrittenZero(*member)) {
        visit(path, field, *member);
      }
    } else if (!member->is_array()) {
      VisitZeros(*field.message_type(), path + ".", *member, visit);
    } else {
      for (size_t row = 0; row < member->size(); ++row) {
        VisitZeros(*field.message_type(), path + "[" + std::to_string(row) + "].", (*member)[row], visit);
      }
    }
  }
}

absl::Status ZeroIsRejected(const std::string& path, const fields::FieldRule& rule) {
  const std::string otherwise = rule.default_value == "no limit"
                                    ? "null (in a flag: none) for no limit"
                                    : "null (in a flag: default) for the default: " + std::string(rule.default_value);
  return InvalidArgument(path + ": 0 is not allowed; write a number above 0, or " + otherwise);
}

}  // namespace

bool ShowsNullIfUnset(const FieldDescriptor& field) {
  return ZeroRuleOf(field) != nullptr;
}

void ZerosToNull(const Descriptor& type, nlohmann::ordered_json& entity) {
  VisitZeros(type, "", entity,
             [](const std::string&, const FieldDescriptor&, nlohmann::ordered_json& value) { value = nullptr; });
}

absl::StatusOr<std::vector<std::string>> FromWrittenJson(nlohmann::ordered_json entity, google::protobuf::Message* out,
                                                         bool explicit_zero) {
  if (!explicit_zero) {
    ZerosToNull(*out->GetDescriptor(), entity);
  }

  absl::Status status;
  VisitZeros(*out->GetDescriptor(), "", entity,
             [&status](const std::string& path, const FieldDescriptor& field, nlohmann::ordered_json& value) {
               if (const fields::FieldRule& rule = *ZeroRuleOf(field); rule.zero == fields::Zero::kRejected) {
                 status.Update(ZeroIsRejected(path, rule));
               } else {
                 value = field.has_presence() ? 0 : -1;
               }
             });
  AURORA_RETURN_IF_ERROR(status);
  return FromJson(entity, out);
}

absl::StatusOr<std::vector<std::string>> FromWrittenText(std::string_view entity, google::protobuf::Message* out,
                                                         bool explicit_zero) {
  AURORA_ASSIGN_OR_RETURN(nlohmann::ordered_json parsed, Parse(entity));
  return FromWrittenJson(std::move(parsed), out, explicit_zero);
}

}  // namespace aurora::protojson
