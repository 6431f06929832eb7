// Edits: replacements of the texts in a JSON body. All other bytes stay as they came.
// Thread: pure. Lifetime: the body must stay until Apply.
#pragma once

#include <string_view>

#include "dataplane/base/json/json_edits.h"
#include "dataplane/guardrails/content/texts.h"

namespace aurora::guard {

class Edits : public dialect::JsonEdits {
 public:
  using JsonEdits::Replace;
  // Replaces what differs between a text and its new form. `was`: the text without its escapes.
  void Replace(const Text& text, std::string_view was, std::string_view now);
  // Their tokens would show what is kept back or replaced.
  void HideLogprobs(const Texts& texts);
};

}  // namespace aurora::guard
