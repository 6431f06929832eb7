// Reads a list of a request. Thread: pure.
#pragma once

#include <string>

#include "dataplane/base/json/json.h"
#include "dataplane/translate/ir/losses.h"

namespace aurora::dialect {

// A loop over an object would take its members for messages or parts, which guardrails have read as something else.
inline Json ListOf(Json value, Losses& losses) {
  for (const Json member : value.is_object() ? value : Json()) {
    if (member.is_object()) {
      losses.Refuse(value.name(), "'" + std::string(value.name()) + "' is an object, and must be an array.");
      return {};
    }
  }
  return value;
}

}  // namespace aurora::dialect
