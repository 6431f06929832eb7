// Which changes of the kinds that a team may write allow more than before. Each field has the option `loosens`.
// Source: docs/reference/admin-access.md. Thread: stateless. Pure.
// Always: any change of a field without a decision loosens.
#pragma once

#include <string>
#include <vector>

#include "google/protobuf/message.h"

namespace aurora::kinds {

// The first field by which `after` allows more than `before`, which has the same type. "": there is none.
std::string LoosenedField(const google::protobuf::Message& before, const google::protobuf::Message& after);

// Returns true for a field that restricts a key or a team, such as an allow list, and false for one that grants.
bool IsRestriction(const google::protobuf::FieldDescriptor& field);

// The full names of the fields that lack the option.
std::vector<std::string> UndecidedFields(const google::protobuf::Descriptor& spec);

}  // namespace aurora::kinds
