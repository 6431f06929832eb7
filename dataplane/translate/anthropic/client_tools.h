// The tools that a client runs and whose schema only Claude knows. Other models get them as functions.
// Source: Anthropic's guides to the bash, text editor and memory tools. Thread: constants.
#pragma once

#include <string_view>

#include "dataplane/base/json/json.h"

namespace aurora::dialect {

// An object with `description` and `input_schema`. Null: the type is not such a tool.
Json ClientToolOf(std::string_view type);

}  // namespace aurora::dialect
