// RequestFields: the names of a protocol's request fields, and the decisions about them. Thread: constant data.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/base/types/required.h"

namespace aurora::dialect {

using model::kRequired;

struct FieldTable;  // dataplane/translate/ir/fields.h

enum class Spelling : uint8_t { kExact, kAlsoSnakeCase };

// A protocol's names of the fields of a request, for errors and for the list of dropped fields.
struct RequestFields {
  std::string_view list = kRequired;  // of the messages
  std::string_view thinking = kRequired;
  std::string_view top_p = kRequired;
  std::string_view top_k = kRequired;
  std::string_view stop = kRequired;
  std::string_view format = kRequired;
  std::string_view choice = kRequired;
  const FieldTable* table = kRequired;
  Spelling spelling = kRequired;
};

}  // namespace aurora::dialect
