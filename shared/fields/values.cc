#include "shared/fields/values.h"

#include <algorithm>
#include <charconv>

#include "shared/base/check.h"

namespace aurora::fields {
namespace {

void CopyList(const Message& from, const FieldDescriptor* source, Message* to, const FieldDescriptor* target) {
  const google::protobuf::Reflection& in = *from.GetReflection();
  const google::protobuf::Reflection& out = *to->GetReflection();
  for (int i = 0; i < in.FieldSize(from, source); ++i) {
    if (source->message_type() != nullptr) {
      out.AddMessage(to, target)->CopyFrom(in.GetRepeatedMessage(from, source, i));
    } else if (source->enum_type() != nullptr) {
      out.AddEnumValue(to, target, in.GetRepeatedEnumValue(from, source, i));
    } else {
      out.AddString(to, target, in.GetRepeatedString(from, source, i));
    }
  }
}

void CopyValue(const Message& from, const FieldDescriptor* source, Message* to, const FieldDescriptor* target) {
  const google::protobuf::Reflection& in = *from.GetReflection();
  const google::protobuf::Reflection& out = *to->GetReflection();
  switch (source->cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return out.SetInt32(to, target, in.GetInt32(from, source));
    case FieldDescriptor::CPPTYPE_INT64:
      return out.SetInt64(to, target, in.GetInt64(from, source));
    case FieldDescriptor::CPPTYPE_UINT32:
      return out.SetUInt32(to, target, in.GetUInt32(from, source));
    case FieldDescriptor::CPPTYPE_UINT64:
      return out.SetUInt64(to, target, in.GetUInt64(from, source));
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return out.SetDouble(to, target, in.GetDouble(from, source));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return out.SetFloat(to, target, in.GetFloat(from, source));
    case FieldDescriptor::CPPTYPE_BOOL:
      return out.SetBool(to, target, in.GetBool(from, source));
    case FieldDescriptor::CPPTYPE_ENUM:
      return out.SetEnumValue(to, target, in.GetEnumValue(from, source));
    case FieldDescriptor::CPPTYPE_STRING:
      return out.SetString(to, target, in.GetString(from, source));
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return out.MutableMessage(to, target)->CopyFrom(in.GetMessage(from, source));
  }
}

bool AreAlike(const FieldDescriptor* source, const FieldDescriptor* target) {
  return source != nullptr && target != nullptr && source->message_type() == target->message_type();
}

// Requires: the field is set.
bool MeansWhatOlderNodesDo(const Message& message, const FieldRule& field) {
  if (field.list || field.nullable) {
    return false;
  }
  if (field.type == Type::kString) {
    // The default of a free text is a description, such as "none".
    return !field.choices.empty() &&
           message.GetReflection()->GetString(message, DescriptorOf(message, field)) == field.default_value;
  }
  return ParseNumber(message, field, field.default_value) == NumberOf(message, field);
}

std::string MemberPathOf(const std::string& parent, const FieldRule& field) {
  return parent + (parent.empty() ? "" : ".") + field.member();
}

void CollectNewer(const Message& message, const MessageRule& rule, const std::string& path,
                  std::vector<NewerField>& out) {
  if (rule.on_older_node != OnOlderNode::kAccept) {
    out.push_back({path, rule.since, rule.on_older_node});
  }
  const google::protobuf::Reflection& values = *message.GetReflection();
  for (const FieldRule& field : rule.fields) {
    if (field.zero == Zero::kHonoured && IsSet(message, field) && NumberOf(message, field) == 0) {
      out.push_back({MemberPathOf(path, field) + " = 0", kVersionWithExplicitZero, OnOlderNode::kReject});
    }

    const bool is_newer = field.on_older_node != OnOlderNode::kAccept;
    if ((!is_newer && field.message == nullptr) || field.number == 0 || !IsSet(message, field)) {
      continue;
    }
    const std::string at = MemberPathOf(path, field);
    if (is_newer && !MeansWhatOlderNodesDo(message, field)) {
      out.push_back({field.oneof.empty() ? at : "type " + std::string(field.name), field.since, field.on_older_node});
    }
    const FieldDescriptor* const stored = DescriptorOf(message, field);
    if (field.message != nullptr && !field.list) {
      CollectNewer(values.GetMessage(message, stored), *field.message, at, out);
    } else if (field.message != nullptr) {
      for (int i = 0; i < values.FieldSize(message, stored); ++i) {
        CollectNewer(values.GetRepeatedMessage(message, stored, i), *field.message, at + "[" + std::to_string(i) + "]",
                     out);
      }
    }
  }
}

}  // namespace

const MessageRule& RuleOf(const Message& message) {
  const MessageRule* const rule = FindMessage(message.GetDescriptor()->name());
  AURORA_CHECK(rule != nullptr);
  return *rule;
}

const FieldDescriptor* DescriptorOf(const Message& message, const FieldRule& field) {
  return message.GetDescriptor()->FindFieldByNumber(field.number);
}

bool IsSet(const Message& message, const FieldRule& field) {
  const FieldDescriptor* const stored = DescriptorOf(message, field);
  const google::protobuf::Reflection& values = *message.GetReflection();
  return stored->is_repeated() ? values.FieldSize(message, stored) > 0 : values.HasField(message, stored);
}

double NumberOf(const Message& message, const FieldRule& field) {
  const FieldDescriptor* const stored = DescriptorOf(message, field);
  const google::protobuf::Reflection& values = *message.GetReflection();
  switch (stored->cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return values.GetBool(message, stored) ? 1 : 0;
    case FieldDescriptor::CPPTYPE_ENUM:
      return values.GetEnumValue(message, stored);
    case FieldDescriptor::CPPTYPE_INT32:
      return values.GetInt32(message, stored);
    case FieldDescriptor::CPPTYPE_UINT32:
      return values.GetUInt32(message, stored);
    case FieldDescriptor::CPPTYPE_INT64:
      return static_cast<double>(values.GetInt64(message, stored));
    default:
      return values.GetDouble(message, stored);
  }
}

std::optional<double> ParseNumber(const Message& message, const FieldRule& field, std::string_view text) {
  if (field.type == Type::kBool) {
    return text == "true" ? 1 : 0;
  }
  if (const auto choice = std::ranges::find(field.choices, text); choice != field.choices.end()) {
    const int index = static_cast<int>(choice - field.choices.begin()) + 1;
    return DescriptorOf(message, field)->enum_type()->value(index)->number();
  }
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

std::string KeyOf(const Message& row, const FieldRule& list) {
  return row.GetReflection()->GetString(row, DescriptorOf(row, *FindField(*list.message, list.key)));
}

void CopyField(const Message& from, const std::string& name, Message* to) {
  const FieldDescriptor* const source = from.GetDescriptor()->FindFieldByName(name);
  const FieldDescriptor* const target = to->GetDescriptor()->FindFieldByName(name);
  if (!AreAlike(source, target)) {
    return;
  }
  to->GetReflection()->ClearField(to, target);
  if (source->is_repeated()) {
    CopyList(from, source, to, target);
  } else if (!source->has_presence() || from.GetReflection()->HasField(from, source)) {
    CopyValue(from, source, to, target);
  }
}

void CopySettings(std::string_view kind, const Message& from, Message* to) {
  for (const std::string& name : SettableFields(kind)) {
    CopyField(from, name, to);
  }
}

SettingsCopier::SettingsCopier(std::string_view kind, const google::protobuf::Descriptor& from,
                               const google::protobuf::Descriptor& to) {
  for (const std::string& name : SettableFields(kind)) {
    if (AreAlike(from.FindFieldByName(name), to.FindFieldByName(name))) {
      fields_.emplace_back(from.FindFieldByName(name), to.FindFieldByName(name));
    }
  }
}

void SettingsCopier::Copy(const Message& from, Message* to) const {
  const google::protobuf::Reflection& values = *from.GetReflection();
  for (const auto& [source, target] : fields_) {
    if (source->is_repeated()) {
      if (values.FieldSize(from, source) > 0) {
        CopyList(from, source, to, target);
      }
    } else if (values.HasField(from, source) || (!source->has_presence() && target->has_presence())) {
      CopyValue(from, source, to, target);
    }
  }
}

void FillEnumDefaults(Message* message) {
  const google::protobuf::Reflection& values = *message->GetReflection();
  for (const FieldRule& field : RuleOf(*message).fields) {
    if (!field.is_stored_setting() || field.list) {
      continue;
    }
    if (field.message != nullptr && IsSet(*message, field)) {
      FillEnumDefaults(values.MutableMessage(message, DescriptorOf(*message, field)));
    } else if (field.type == Type::kEnum && !DescriptorOf(*message, field)->has_presence() && !IsSet(*message, field)) {
      const double number = ParseNumber(*message, field, field.default_value).value_or(0);
      values.SetEnumValue(message, DescriptorOf(*message, field), static_cast<int>(number));
    }
  }
}

std::vector<NewerField> NewerFieldsOf(const Message& message, const MessageRule& rule) {
  std::vector<NewerField> out;
  CollectNewer(message, rule, "", out);
  return out;
}

}  // namespace aurora::fields
