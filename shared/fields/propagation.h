// The propagation in the response to any write. Thread: stateless.
#pragma once

#include <string>

#include "aurora/v1/admin.pb.h"

namespace aurora::fields {

// Null: the response has none.
inline v1::Propagation* PropagationIn(google::protobuf::Message& response) {
  const google::protobuf::FieldDescriptor* const field = response.GetDescriptor()->FindFieldByName("propagation");
  if (field == nullptr || !response.GetReflection()->HasField(response, field)) {
    return nullptr;
  }
  return google::protobuf::DynamicCastToGenerated<v1::Propagation>(
      response.GetReflection()->MutableMessage(&response, field));
}

// Removes the id of the change, which is no part of the JSON, and returns it; "": there is none.
inline std::string TakeChangeId(google::protobuf::Message& response) {
  v1::Propagation* const propagation = PropagationIn(response);
  if (propagation == nullptr) {
    return "";
  }
  std::string id = propagation->change_id();
  propagation->clear_change_id();
  return id;
}

}  // namespace aurora::fields
