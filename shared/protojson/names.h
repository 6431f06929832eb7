// Names that both directions use: enum values without their prefix, and the special messages. Source: buf STANDARD
// (enum values begin with the enum's name in upper snake case). Thread: stateless.
#pragma once

#include <string>

#include <google/protobuf/descriptor.h>

namespace aurora::protojson {

// PROVIDER_TYPE_OPENAI -> "openai"; the zero value -> "".
std::string EnumName(const google::protobuf::EnumValueDescriptor& value);

inline bool IsTimestamp(const google::protobuf::Descriptor& type) {
  return type.full_name() == "google.protobuf.Timestamp";
}
// A message for which absent and empty mean different things: JSON null and an array.
inline bool IsStringList(const google::protobuf::Descriptor& type) {
  return type.full_name() == "aurora.v1.StringList";
}
// A message whose JSON is the object that it holds as text.
inline bool IsJsonObject(const google::protobuf::Descriptor& type) {
  return type.full_name() == "aurora.v1.JsonObject";
}
// A message whose JSON is its `text`. Its encrypted bytes are never shown.
inline bool IsSecretText(const google::protobuf::Descriptor& type) {
  return type.full_name() == "aurora.v1.SecretText";
}

}  // namespace aurora::protojson
