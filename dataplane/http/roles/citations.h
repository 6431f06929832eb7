// Finds the numbers by which the citations of a response or an event point into its text.
// Source: the protocols of OpenAI, Google and Cohere. Thread: stateless. Lifetime: that of the parsed JSON.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"

namespace aurora::roles {

struct CitedOffset {
  dialect::Json number;
  dialect::Json text;  // It is null if the text is in other events.
  int64_t choice = 0;
  bool in_bytes = false;  // Otherwise it counts code points.
  bool is_start = false;
};

std::vector<CitedOffset> FindCitedOffsets(dialect::Json response);
// Returns the index of the choice that holds these bytes of the response, or 0.
int64_t ChoiceOf(dialect::Json response, std::string_view part);

}  // namespace aurora::roles
