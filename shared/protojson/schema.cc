#include "shared/protojson/schema.h"

#include <google/protobuf/descriptor.h>

#include "shared/protojson/names.h"
#include "shared/protojson/zeros.h"

namespace aurora::protojson {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using Json = nlohmann::ordered_json;

Json OrNull(Json schema) {
  if (schema.contains("$ref")) {
    return {{"anyOf", Json::array({std::move(schema), Json{{"type", "null"}}})}};
  }
  if (schema.contains("enum")) {
    schema["enum"].push_back(nullptr);
  }
  Json& type = schema["type"];
  type = type.is_array() ? type : Json::array({type});
  type.push_back("null");
  return schema;
}

// Requests may have numbers and booleans as text, and a text as an integer.
Json ScalarSchema(const char* type, Use use) {
  const std::string_view name = type;
  if (use == Use::kOutput) {
    return {{"type", type}};
  }
  if (name == "string") {
    return {{"type", Json::array({"string", "integer"})}};
  }
  const char* const pattern =
      name == "boolean" ? "^([Tt][Rr][Uu][Ee]|[Ff][Aa][Ll][Ss][Ee]|[Yy][Ee][Ss]|[Nn][Oo]|[Oo][Nn]|[Oo][Ff][Ff]|[01])$"
                        : "[0-9]";
  return {{"type", Json::array({type, "string"})}, {"pattern", pattern}};
}

Json EnumSchema(const google::protobuf::EnumDescriptor& type) {
  Json names = Json::array();
  for (int i = 0; i < type.value_count(); ++i) {
    names.push_back(EnumName(*type.value(i)));
  }
  return {{"type", "string"}, {"enum", std::move(names)}};
}

}  // namespace

Json Schemas::Define(const std::string& name, Json schema) {
  definitions_[name] = std::move(schema);
  return {{"$ref", prefix_ + name}};
}

Json Schemas::Ref(const Descriptor& type, Use use) {
  const std::string name = type.name() + (use == Use::kInput ? "Input" : "");
  if (definitions_.contains(name)) {
    return {{"$ref", prefix_ + name}};
  }
  Define(name, nullptr);  // a message may contain itself
  return Define(name, Object(type, use));
}

// Of the field, or of one element of it.
Json Schemas::Value(const FieldDescriptor& field, Use use) {
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
    case FieldDescriptor::CPPTYPE_INT64:
    case FieldDescriptor::CPPTYPE_UINT32:
    case FieldDescriptor::CPPTYPE_UINT64:
      return ScalarSchema("integer", use);
    case FieldDescriptor::CPPTYPE_DOUBLE:
    case FieldDescriptor::CPPTYPE_FLOAT:
      return ScalarSchema("number", use);
    case FieldDescriptor::CPPTYPE_BOOL:
      return ScalarSchema("boolean", use);
    case FieldDescriptor::CPPTYPE_STRING:
      return ScalarSchema("string", use);
    case FieldDescriptor::CPPTYPE_ENUM:
      return EnumSchema(*field.enum_type());
    case FieldDescriptor::CPPTYPE_MESSAGE:
      break;
  }
  const Descriptor& type = *field.message_type();
  if (IsTimestamp(type)) {
    return use == Use::kOutput ? Json{{"type", "string"}, {"format", "date-time"}}
                               : Json{{"type", "string"}, {"description", "A date or an RFC 3339 time"}};
  }
  if (IsStringList(type)) {
    return {{"type", "array"}, {"items", ScalarSchema("string", use)}, {"description", "null: any; empty: none"}};
  }
  if (IsSecretText(type)) {
    return {{"type", "string"}, {"description", "Stored encrypted. Responses have a redacted form, which keeps it."}};
  }
  return IsJsonObject(type) ? Json{{"type", "object"}} : Ref(type, use);
}

Json Schemas::Member(const FieldDescriptor& field, Use use) {
  if (const auto* const oneof = field.real_containing_oneof(); oneof != nullptr) {
    Json choices = Json::array();
    for (int i = 0; i < oneof->field_count(); ++i) {
      choices.push_back(Value(*oneof->field(i), use));
    }
    choices.push_back(Json{{"type", "null"}});
    return {{"anyOf", std::move(choices)}, {"description", "Its form depends on `type`"}};
  }
  Json schema = field.is_repeated() ? Json{{"type", "array"}, {"items", Value(field, use)}} : Value(field, use);
  const bool may_be_unset = !field.is_repeated() && field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE;
  return use == Use::kInput || may_be_unset || ShowsNullIfUnset(field) ? OrNull(std::move(schema)) : schema;
}

Json Schemas::Object(const Descriptor& type, Use use) {
  Json properties = Json::object();
  Json required = Json::array();
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor& field = *type.field(i);
    const std::string& name =
        field.real_containing_oneof() == nullptr ? field.name() : field.real_containing_oneof()->name();
    if (!properties.contains(name)) {
      properties[name] = Member(field, use);
      if (!field.has_optional_keyword()) {
        required.push_back(name);
      }
    }
  }
  Json schema = {{"type", "object"}, {"properties", std::move(properties)}};
  // Responses stay open, because a later version may add members.
  if (use == Use::kOutput) {
    schema["required"] = std::move(required);
  } else {
    schema["additionalProperties"] = false;
  }
  return schema;
}

}  // namespace aurora::protojson
