// Schemas: describes the JSON of protojson.h. Source: JSON Schema 2020-12, which OpenAPI 3.1 uses too.
// Thread: one at a time. Always: ToJson fits the schema of Use::kOutput, and FromJson accepts the types of Use::kInput.
// The ranges of values are left to validation.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include <nlohmann/json.hpp>

namespace google::protobuf {
class Descriptor;
class FieldDescriptor;
}  // namespace google::protobuf

namespace aurora::protojson {

enum class Use : uint8_t { kOutput, kInput };

// NOLINTNEXTLINE(bugprone-exception-escape): moving a value of the JSON library throws nothing
class Schemas {
 public:
  // `prefix`: where references find definitions(), such as "#/$defs/".
  explicit Schemas(std::string prefix) : prefix_(std::move(prefix)) {}

  // A reference to the message's definition, which is named after it. That of an input ends in "Input".
  nlohmann::ordered_json Ref(const google::protobuf::Descriptor& type, Use use);
  // The same schema as a value, for a caller that changes it.
  nlohmann::ordered_json Object(const google::protobuf::Descriptor& type, Use use);
  // Adds or replaces a definition, and returns a reference to it.
  nlohmann::ordered_json Define(const std::string& name, nlohmann::ordered_json schema);

  const nlohmann::ordered_json& definitions() const { return definitions_; }

 private:
  nlohmann::ordered_json Value(const google::protobuf::FieldDescriptor& field, Use use);
  nlohmann::ordered_json Member(const google::protobuf::FieldDescriptor& field, Use use);

  std::string prefix_;
  nlohmann::ordered_json definitions_ = nlohmann::ordered_json::object();
};

}  // namespace aurora::protojson
