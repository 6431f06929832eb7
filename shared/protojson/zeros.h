// What a 0 means in the JSON of policy. Protobuf stores an unset number as 0, so JSON is where the two differ.
// Source: `Zero` in proto/aurora/v1/options.proto. Thread: any. Errors: those of protojson.h.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/descriptor.h>
#include <nlohmann/json.hpp>

#include "absl/status/statusor.h"

namespace aurora::protojson {

// Returns true for a number of policy that is shown as null while it is not set.
bool ShowsNullIfUnset(const google::protobuf::FieldDescriptor& field);

// Gives the JSON of version 0.6.0, in which a 0 stands for such an unset number, the present form.
void ZerosToNull(const google::protobuf::Descriptor& type, nlohmann::ordered_json& entity);

// FromJson and FromJsonText for an entity that is written. They reject a 0 that would mean the default or no limit.
// `explicit_zero`: false if the writer is of version 0.6.0.
absl::StatusOr<std::vector<std::string>> FromWrittenJson(nlohmann::ordered_json entity, google::protobuf::Message* out,
                                                         bool explicit_zero = true);
absl::StatusOr<std::vector<std::string>> FromWrittenText(std::string_view entity, google::protobuf::Message* out,
                                                         bool explicit_zero = true);

}  // namespace aurora::protojson
