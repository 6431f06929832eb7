#include "shared/protojson/valid_text.h"

#include <string>
#include <vector>

#include "shared/base/utf8.h"

namespace aurora::protojson {
namespace {

void MakeStringsValid(google::protobuf::Message& message, const google::protobuf::FieldDescriptor* field) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  std::string scratch;
  if (!field->is_repeated()) {
    const std::string& text = reflection.GetStringReference(message, field, &scratch);
    if (!IsUtf8(text)) {
      reflection.SetString(&message, field, ValidUtf8(text));
    }
    return;
  }
  for (int i = 0; i < reflection.FieldSize(message, field); ++i) {
    const std::string& text = reflection.GetRepeatedStringReference(message, field, i, &scratch);
    if (!IsUtf8(text)) {
      reflection.SetRepeatedString(&message, field, i, ValidUtf8(text));
    }
  }
}

}  // namespace

void MakeTextValid(google::protobuf::Message& message) {
  using google::protobuf::FieldDescriptor;
  std::vector<google::protobuf::Message*> open = {&message};
  std::vector<const FieldDescriptor*> fields;
  while (!open.empty()) {
    google::protobuf::Message& next = *open.back();
    open.pop_back();
    const google::protobuf::Reflection& reflection = *next.GetReflection();
    reflection.ListFields(next, &fields);
    for (const FieldDescriptor* const field : fields) {
      if (field->type() == FieldDescriptor::TYPE_STRING) {
        MakeStringsValid(next, field);
      } else if (field->type() == FieldDescriptor::TYPE_MESSAGE && !field->is_repeated()) {
        open.push_back(reflection.MutableMessage(&next, field));
      } else if (field->type() == FieldDescriptor::TYPE_MESSAGE) {
        for (int i = 0; i < reflection.FieldSize(next, field); ++i) {
          open.push_back(reflection.MutableRepeatedMessage(&next, field, i));
        }
      }
    }
  }
}

}  // namespace aurora::protojson
